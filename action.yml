name: multicast-harness
description: Run multicast scenarios in a lab of Linux network stacks, or check a change of network configurations
inputs:
  scenarios:
    description: >-
      Scenario files, folders, glob patterns or FILE::VARIANT, separated by line breaks or spaces. A path that contains
      spaces needs quotes or a separate line. Each entry must match at least one scenario file. Lines that begin
      with # are comments.
    default: scenarios/
  old:
    description: The file or folder with the current configurations. If it is set, the action runs mcast check-change.
    default: ""
  new:
    description: The file or folder with the planned configurations
    default: ""
  options:
    description: >-
      Additional options for the command, such as --compare model. They are quoted as in a shell, but no shell
      evaluates them. Lines that begin with # are comments.
    default: ""
  packages:
    description: >-
      Ubuntu packages that the scenarios use, such as openvswitch-switch, separated by line breaks or spaces. Their
      services are not started.
    default: ""
  virtual-time:
    description: >-
      If true, the action builds the kernel for virtual time once, caches it and the prepared images, and runs the
      scenarios with --backend auto
    default: "false"
  artifact:
    description: Name of the artifact that contains the run folders or reports; each matrix job needs a different name
    default: multicast-runs
runs:
  using: composite
  steps:
    - name: Install Python
      id: python
      uses: actions/setup-python@v6
      with:
        python-version: "3.15"
        update-environment: false

    - name: Install mcast
      shell: bash
      env:
        PACKAGES: ${{ inputs.packages }}
        PYTHON: ${{ steps.python.outputs.python-path }}
      run: |
        "$PYTHON" -m venv "$RUNNER_TEMP/mcast"
        "$RUNNER_TEMP/mcast/bin/pip" install --quiet "$GITHUB_ACTION_PATH"
        echo "$RUNNER_TEMP/mcast/bin" >>"$GITHUB_PATH"
        read -r -d '' -a packages <<<"$PACKAGES" || true
        if [ ${#packages[@]} != 0 ]; then
          sudo "$GITHUB_ACTION_PATH/.ci/install" "${packages[@]}"
        fi

    - name: Compute the cache keys
      id: keys
      if: inputs.virtual-time == 'true'
      shell: bash
      run: |
        "$GITHUB_ACTION_PATH/.ci/virtual-time" keys >>"$GITHUB_OUTPUT"

    - name: Restore the kernel
      id: kernel
      if: inputs.virtual-time == 'true'
      uses: actions/cache/restore@v5
      with:
        path: ${{ runner.temp }}/multicast-cache/kernel
        key: ${{ steps.keys.outputs.kernel }}

    - name: Restore the images
      if: inputs.virtual-time == 'true'
      uses: actions/cache/restore@v5
      with:
        path: ${{ runner.temp }}/multicast-cache/images
        key: ${{ steps.keys.outputs.images }}
        restore-keys: ${{ steps.keys.outputs.images }}

    - name: Install the kernel and the images
      id: install
      if: inputs.virtual-time == 'true'
      shell: bash
      run: |
        PACKAGE_LISTS_UPDATED=true "$GITHUB_ACTION_PATH/.ci/virtual-time" restore "$RUNNER_TEMP/multicast-cache"

    # This precedes the tests, so that the build is not lost if they fail or time out.
    - name: Save the kernel
      if: inputs.virtual-time == 'true' && steps.kernel.outputs.cache-hit != 'true'
      uses: actions/cache/save@v5
      with:
        path: ${{ runner.temp }}/multicast-cache/kernel
        key: ${{ steps.keys.outputs.kernel }}

    - name: Check that labs can run here
      if: ${{ !contains(inputs.options, '--no-lab') }}
      shell: bash
      env:
        CHANGE: ${{ inputs.old }}${{ inputs.new }}
        VIRTUAL_TIME: ${{ inputs.virtual-time }}
      run: |
        # Since Ubuntu 23.10, AppArmor restricts the unprivileged user namespaces that labs need.
        rule=/proc/sys/kernel/apparmor_restrict_unprivileged_userns
        if [ "$(id -u)" != 0 ] && [ "$(cat "$rule" 2>/dev/null)" = 1 ]; then
          sudo sysctl -qw kernel.apparmor_restrict_unprivileged_userns=0 || [ -n "$CHANGE" ]
        fi
        # Virtual time needs no namespaces, and check-change needs them only to load changed firewall rules.
        mcast doctor || [ "${VIRTUAL_TIME,,}" = true ] || [ -n "$CHANGE" ]

    - name: Check the change
      if: inputs.old != '' || inputs.new != ''
      shell: bash
      env:
        OLD: ${{ inputs.old }}
        NEW: ${{ inputs.new }}
        OPTIONS: ${{ inputs.options }}
      run: |
        reports=$RUNNER_TEMP/multicast-runs
        arguments=$RUNNER_TEMP/multicast-arguments
        err=$RUNNER_TEMP/multicast-errors.txt
        mkdir -p "$reports"
        rm -f "$reports"/change.{md,xml,html}

        check_change() {
          # Splits the options into arguments. No shell evaluates them.
          python3 -I - <<'PYTHON' >"$arguments" || return
        import os, shlex, sys

        def fail(message):
            print(f"Error: {message}", file=sys.stderr)
            sys.exit(4)

        paths = [os.environ[name].strip() for name in ("OLD", "NEW")]
        if not all(paths):
            fail("only one of the inputs 'old' and 'new' is set; set both")
        lines = os.environ["OPTIONS"].replace("\\\n", " ").splitlines()
        try:
            options = shlex.split("\n".join(line for line in lines if not line.lstrip().startswith("#")))
        except ValueError as error:
            fail(f"the input 'options' cannot be split into words ({error}); check its quotes")
        for argument in [("./" if path.startswith("-") else "") + path for path in paths] + options:
            sys.stdout.buffer.write(os.fsencode(argument) + b"\0")
        PYTHON
          mapfile -d '' given <"$arguments"
          mcast check-change --markdown "$reports/change.md" --junit "$reports/change.xml" \
            --html "$reports/change.html" "${given[@]}"
        }

        status=0
        { check_change 2>&1 >&3 | tee "$err" >&2; } 3>&1 || status=$?
        if [ -f "$reports/change.md" ]; then
          cat "$reports/change.md"
        else
          printf '### Network change check: exit code %s\n\n' "$status"
          tail -c 100000 "$err" | tr '\r' '\n' | sed 's/^/    /'
        fi >>"$GITHUB_STEP_SUMMARY"
        exit "$status"

    - name: Run the scenarios
      if: inputs.old == '' && inputs.new == ''
      shell: bash
      env:
        SCENARIOS: ${{ inputs.scenarios }}
        VIRTUAL_TIME: ${{ inputs.virtual-time }}
        OPTIONS: ${{ inputs.options }}
      run: |
        arguments=$RUNNER_TEMP/multicast-arguments
        out=$RUNNER_TEMP/multicast.txt
        err=$RUNNER_TEMP/multicast-errors.txt

        # Splits the inputs into arguments. No shell evaluates them.
        split_inputs() {
          python3 -I - <<'PYTHON' >"$arguments"
        import glob, os, shlex, sys
        from pathlib import Path

        def fail(message):
            print(f"Error: {message}", file=sys.stderr)
            sys.exit(4)

        def lines(name):
            stripped = map(str.strip, os.environ[name].replace("\\\n", " ").splitlines())
            return [line for line in stripped if line and not line.startswith("#")]

        def words(name, text):
            try:
                return shlex.split(text)
            except ValueError as error:
                fail(f"the input '{name}' cannot be split into words ({error}); check its quotes")

        def matches(entry):
            if os.path.exists(entry):
                return [(entry, "")]
            path, mark, variant = entry.rpartition("::") if "::" in entry else (entry, "", "")
            paths = [path] if os.path.exists(path) else sorted(glob.glob(path, recursive=True))
            return [(found, mark + variant) for found in paths]

        scenarios = []
        for line in lines("SCENARIOS"):
            is_one_entry = len(line.partition("::")[2].split()) <= 1 and matches(line)
            for entry in [line] if is_one_entry else words("scenarios", line):
                found = matches(entry)
                if not found:
                    fail(f"{entry!r} matches no file or folder; check out the repository and correct the input 'scenarios'")
                if not any(os.path.isfile(path) or any(Path(path).rglob("*.scenario.y*ml")) for path, _ in found):
                    fail(f"{entry!r} contains no *.scenario.yaml file; correct the input 'scenarios'")
                scenarios += [("./" if path.startswith("-") else "") + path + variant for path, variant in found]
        if not scenarios:
            fail("the input 'scenarios' is empty; name at least one file or folder")
        # The options come last, so that an option whose value is missing cannot consume a scenario.
        for argument in scenarios + words("options", "\n".join(lines("OPTIONS"))):
            sys.stdout.buffer.write(os.fsencode(argument) + b"\0")
        PYTHON
        }

        run_scenarios() {
          split_inputs || return
          mapfile -d '' given <"$arguments"
          if [ "${VIRTUAL_TIME,,}" = true ]; then given=(--backend auto "${given[@]}"); fi
          mcast run --folder "$RUNNER_TEMP/multicast-runs" "${given[@]}"
        }

        status=0
        { run_scenarios 2>&1 >&3 | tee "$err" >&2; } 3>&1 | tee "$out" || status=$?

        # Indented lines are a code block, whatever they contain. GitHub limits a summary to 1 MiB.
        excerpt() {
          tr '\r' '\n' <"$1" | sed 's/^/    /' >"$1.indented"
          head -c "$2" "$1.indented"
          if [ "$(wc -c <"$1.indented")" -gt "$2" ]; then printf '\n    (truncated; the log has the rest)\n'; fi
        }
        {
          printf '### Multicast scenarios: exit code %s\n\n' "$status"
          excerpt "$out" 800000
          excerpt "$err" 100000
          echo
        } >>"$GITHUB_STEP_SUMMARY"
        exit "$status"

    - name: Pack the images
      id: pack
      if: always() && steps.install.outcome == 'success'
      shell: bash
      run: |
        "$GITHUB_ACTION_PATH/.ci/virtual-time" save "$RUNNER_TEMP/multicast-cache" >>"$GITHUB_OUTPUT"

    - name: Save the images
      if: always() && steps.pack.outputs.images != ''
      uses: actions/cache/save@v5
      with:
        path: ${{ runner.temp }}/multicast-cache/images
        key: ${{ steps.pack.outputs.images }}

    - name: Keep the run folders
      if: always()
      uses: actions/upload-artifact@v7
      with:
        name: ${{ inputs.artifact }}
        path: ${{ runner.temp }}/multicast-runs
        if-no-files-found: ignore
        overwrite: true
