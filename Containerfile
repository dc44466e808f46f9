# An image with mcast and all programs that scenarios use. See docs/guides/ci.md for build steps and required privileges.
FROM python:3.15-slim-bookworm
COPY . /source
RUN /source/.ci/packages python3 \
    && python3 -m venv /opt/mcast \
    && /opt/mcast/bin/pip install --no-cache-dir /source \
    && rm -rf /source /var/lib/apt/lists
ENV PATH=/opt/mcast/bin:$PATH
WORKDIR /work
CMD ["mcast", "doctor"]
