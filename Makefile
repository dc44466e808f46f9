# The main targets are `make scenarios` and `make test`. With Python 3.15, the first run creates
# .venv and, as root, lists and installs missing packages.
# Pass options in ARGS: make scenarios ARGS="-k querier -x".

PYTHON ?= $(shell command -v python3.15 >/dev/null && echo python3.15 || echo python3)
VENV ?= .venv
ARGS ?=
PACKAGE ?=
BIN := $(VENV)/bin
# The project's tests skip what this host cannot run, and list each skip with its remedy. The scenarios never skip.
PARALLEL_PYTEST := $(BIN)/pytest --numprocesses auto --dist loadgroup --no-loadscope-reorder --harness-allow-skips
# No quick test reads captured log records, and the plugin visits every logger three times per test.
NO_LOG_CAPTURE := -p no:logging
RECORDING := .harness/durations.jsonl
STAMP := $(VENV)/.set-up
# The scenarios need fewer packages than the tests, unless an option selects a plugin.
SCENARIOS_STAMP := $(VENV)/.set-up-scenarios
PLUGIN_OPTIONS := $(filter -n% --numprocesses% --html% --reruns%,$(ARGS))
# Without cached bytecode, each of the many processes that tests and labs start would recompile the modules.
unexport PYTHONDONTWRITEBYTECODE

.DEFAULT_GOAL := help
.PHONY: help set-up kernel kernel-wheel scenarios test test-package test-all durations lint types imports check schema platforms vocabulary docs images site bench clean

help: ## List the available targets
	@awk -F ':.*## ' '/^[a-z-]+:.*## / {printf "make %-12s %s\n", $$1, $$2}' Makefile

scenarios: $(if $(wildcard $(STAMP))$(PLUGIN_OPTIONS),$(STAMP),$(SCENARIOS_STAMP)) ## Run every scenario in real network namespaces and compare the results with the model
	@.ci/scenarios $(BIN) $(ARGS)

test: $(STAMP) ## Run the quick tests, which cover every command and include some labs
	@$(PARALLEL_PYTEST) $(NO_LOG_CAPTURE) --part=quick $(ARGS)

test-package: $(STAMP) ## Run all tests of one package or module, such as PACKAGE=changes/needs
	@paths=$$($(BIN)/python -m tests.packages "$(PACKAGE)") && echo "testing:" $$paths && $(PARALLEL_PYTEST) $$paths $(ARGS)

test-all: $(STAMP) ## Run all tests, including the slow tests, all labs and the whole of each sweep
	@$(PARALLEL_PYTEST) $(ARGS)

durations: $(STAMP) ## Measure the tests that are not marked slow or lab, and update the selection of the quick tests
	@rm -f $(RECORDING)
	@$(PARALLEL_PYTEST) $(NO_LOG_CAPTURE) -m "not (slow or lab)" --record-durations=$(RECORDING) $(ARGS)
	@$(BIN)/python -m tests.durations $(RECORDING)

set-up: $(STAMP) ## Create the virtual environment without running anything else

kernel: $(STAMP) ## Install the build packages and build the kernel for virtual time
	@VENV="$(VENV)" .ci/kernel

kernel-wheel: $(STAMP) ## Build the kernel, and write its wheel and its source archive to dist/
	@VENV="$(VENV)" .ci/kernel --wheel $(ARGS)

$(STAMP): pyproject.toml .ci/set-up .ci/packages
	@.ci/set-up "$(PYTHON)" "$(VENV)"
	@touch $@

$(SCENARIOS_STAMP): pyproject.toml .ci/set-up .ci/packages
	@.ci/set-up "$(PYTHON)" "$(VENV)" --scenarios
	@touch $@

lint: $(STAMP) ## Check style and formatting with ruff
	@$(BIN)/ruff check .
	@$(BIN)/ruff format --check .

types: $(STAMP) ## Check types with mypy in strict mode
	@$(BIN)/mypy --strict

imports: $(STAMP) ## Check that no layer imports from a higher layer
	@$(BIN)/lint-imports

check: lint types imports test ## Run the lint, types, imports and test targets

schema: $(STAMP) ## Generate the JSON Schema that editors use
	@$(BIN)/python -m _mcast.scenario.schema

vocabulary: $(STAMP) ## Generate the list of words that anonymised reports may contain
	@$(BIN)/python tests/pages/generate_vocabulary.py

docs: $(STAMP) ## Update the generated parts of the reference pages, and the benchmark index
	@$(BIN)/python -m docs.tools.generate
	@$(BIN)/python -m benchmarks.runner.index

images: $(STAMP) ## Generate the diagrams and screenshots in docs/images (requires Chromium)
	@$(BIN)/python docs/tools/images.py

site: $(STAMP) ## Build the documentation as a searchable site in build/site, and check its links
	@$(BIN)/mkdocs build

platforms: $(STAMP) ## Test every switch platform and regenerate the table in docs/reference/platforms.md
	@$(BIN)/python -m docs.tools.platform_reference $(ARGS)

bench: $(STAMP) ## Run the benchmarks that need no outside data (see benchmarks/README.md)
	@$(BIN)/python -m benchmarks.runner $(ARGS)

clean: ## Remove the virtual environment, run folders and caches
	rm -rf $(VENV) build .harness .pytest_cache .mypy_cache .ruff_cache .import_linter_cache .hypothesis .grimp_cache
