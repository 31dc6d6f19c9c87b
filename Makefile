# These two commands do all set-up on a host that has only Python 3.15 or later:
#   make run    tests a simulated Raft store with coverage and a real etcd, and then catches a planted bug
#   make test   runs the fast unit tests and one scenario on a real server
# The path has no links, because a node that runs as another user cannot follow one in a home folder.
PYTHON ?= $(realpath $(shell $$(command -v python3.15 || echo python3) -c 'import sys; print(sys.executable)'))
VENV   ?= .venv
BIN    := $(VENV)/bin

# Every target runs as it does for users, whose Python writes bytecode.
unexport PYTHONDONTWRITEBYTECODE

PIP    := $(BIN)/python -m pip install --quiet --disable-pip-version-check
# uv installs in seconds. pip takes a minute or more, and is the fallback if uv or its index is missing.
# Bytecode is compiled once here, because nodes and other processes may be unable to write it.
install = { $(PIP) uv && $(BIN)/uv pip install --quiet --compile-bytecode --python $(BIN)/python -e '.[$(1)]'; } 2>/dev/null \
	|| $(PIP) -e '.[$(1)]'
RUN_EXTRAS   := quickstart,sql
SUITE_EXTRAS := inputs,quickstart,sql,systems,tls

.PHONY: run run-go suite test test-slow test-all durations bytecode interpreters coverage check types lint docs renew pictures clean

# Each run has its own report directory, because a run replaces the merged coverage of the last.
REPORTS := reports
TOUR    := plans/quickstart/tour.plan
# Statuses 3 (inconclusive) and 4 (all skipped) mean that nothing failed. The output gives the reason.
UNDECIDED := case $$? in 3 | 4) ;; *) false ;; esac

run: $(VENV)/.for-run
	@printf '\n== 1 of 3: a Raft store in the simulator, with code coverage\n'
	@$(BIN)/planc run $(TOUR) --on sim --coverage --reports $(REPORTS)
	@printf '\n== 2 of 3: a real etcd with three members\n'
	@$(BIN)/planc run plans/etcd/etcd.plan -k paused --on local --reports $(REPORTS)/etcd-run || $(UNDECIDED)
	@printf '\n== 3 of 3: the Raft store with a planted bug: it answers before it replicates\n'
	@rm -rf $(REPORTS)/bug-run
	@$(BIN)/planc run $(TOUR)::test_a_partition_loses_no_write --on sim --plant ack_before_quorum \
	    --reports $(REPORTS)/bug-run || [ $$? = 1 ]
	@$(BIN)/python plans/quickstart/require_caught.py $(REPORTS)/bug-run

run-go: $(VENV)/.for-run
	$(BIN)/planc run plans/counter --on local --coverage --reports $(REPORTS)/go-run || $(UNDECIDED)

# Runs one folder of plans/, and installs its Python dependencies: make suite NAME=mesh [ON=sim]
NAME := quickstart
ON   := local
suite: $(VENV)/.for-suite
	$(BIN)/planc run plans/$(NAME) --on $(ON)

# Three workers suit two cores, because the slow tests mostly wait for real servers and real time.
WORKERS := 3
PYTEST  = pytest -n $(WORKERS) --dist worksteal --durations 10 -rfER $(TESTS)
FAST   := (unit or smoke) and not nightly
SLOW   := not (unit or smoke or nightly)

test: SELECTION := --fast -m "$(FAST)"
test: WORKERS := 2
test: export PLANC_SAME_EXAMPLES ?= 1
test-slow: SELECTION := -m "$(SLOW)"
test test-slow test-all: bytecode
	$(BIN)/python -m $(PYTEST) $(SELECTION)

# Records what each test costs, for `make test`, the quarters and the shards. It first runs the tests that have not passed with these files.
durations:
	.ci/run --whole --resume deterministic realtime serial quiet
	PYTHONPATH=tests $(BIN)/python -c 'from support.selection.durations import record; record()'

# The sources and pytest's plug-ins are compiled once, and not by each process that a test starts.
bytecode: $(VENV)/.for-test
	$(BIN)/python -m compileall -q -j 0 compiler grammar runtime

# The demo from a wheel, with the newest and with the lowest dependencies.
interpreters: $(VENV)/.for-test
	.ci/interpreters --demo newest lowest

# Coverage is a separate target, because it nearly doubles the CPU time.
coverage: $(VENV)/.for-test
	$(BIN)/coverage erase
	$(BIN)/coverage run -m $(PYTEST) -m "not nightly"
	$(BIN)/coverage combine --quiet
	$(BIN)/coverage report --skip-covered --show-missing --sort=cover

# The static checks of CI.
check: types lint

types: $(VENV)/.for-test
	$(BIN)/mypy

types-%: $(VENV)/.for-test
	$(BIN)/mypy --config-file tests/acceptance/platforms/mypy-$*.ini

lint: $(VENV)/.for-test
	$(BIN)/ruff check .
	$(BIN)/ruff check --ignore-noqa generated runtime/planc_libraries/generated
	$(BIN)/ruff format --check .
	$(BIN)/python tests/support/import_rules.py
	$(BIN)/lint-imports --no-cache
	$(BIN)/python tests/support/wording/check.py
	$(BIN)/planc compile plans --check
	$(BIN)/planc lint plans

# Regenerates every generated file, after a change to a plan, the grammar, a table or the emitter.
renew: $(VENV)/.for-test
	$(BIN)/python -m planc_grammar.build
	$(EDITOR_FILES) || { $(MAKE) $(BIN)/tree-sitter && $(EDITOR_FILES); }
	for source in planc_grammar planc.vocabulary planc.vocabulary.backends \
	    planc.vocabulary.functions; do \
	    $(BIN)/python -m $$source.reference docs/reference || exit 1; done
	$(BIN)/python -m planc.vocabulary.incident_library runtime/planc_libraries
	$(BIN)/python -m planc.pipeline.bundled_modules
	$(BIN)/planc compile plans
	sed -i '/^| row/,$$d' plans/catalogue.md
	$(BIN)/planc list --rows --format markdown >>plans/catalogue.md
	PLANC_UPDATE_GOLDEN=1 $(BIN)/python -m pytest -q tests/compiler/golden

# Only a change of the syntax needs tree-sitter's generator. conda-forge has it prebuilt, and cargo takes minutes.
EDITOR_FILES = PATH="$(abspath $(BIN)):$$PATH" $(BIN)/python -m planc_grammar.editors
TREE_SITTER := 0.26.7
$(BIN)/tree-sitter:
	@echo 'Installing tree-sitter into $(VENV)'
	if command -v micromamba >/dev/null; then \
	    micromamba create -q -y -p $(abspath $(VENV))/tree-sitter -c conda-forge tree-sitter-cli=$(TREE_SITTER) \
	    && ln -s ../tree-sitter/bin/tree-sitter $@; \
	else cargo install --root $(VENV) tree-sitter-cli --version $(TREE_SITTER) --no-default-features; fi

# Replaces the stale screenshots of the manual, which needs Chromium.
pictures: $(VENV)/.for-test
	PYTHONPATH=tests $(BIN)/python -m support.documents.pictures

# Builds docs/ as a site. Broken links and other warnings are errors.
docs: $(VENV)/.for-test
	$(BIN)/sphinx-build -q -E -W --keep-going -d build/doctrees docs build/docs
	@echo build/docs/index.html

# An editable installation has no bytecode, so another CPU compiles it meanwhile.
$(VENV)/.for-run: pyproject.toml
	@echo 'Installing planc into $(VENV)'
	@$(PYTHON) -m compileall -qq compiler grammar runtime & \
	    { test -x $(BIN)/python || $(PYTHON) -m venv $(VENV); } && { $(call install,$(RUN_EXTRAS)); } && wait
	@touch $@

$(VENV)/.for-suite: pyproject.toml
	@echo 'Installing planc into $(VENV)'
	@test -x $(BIN)/python || $(PYTHON) -m venv $(VENV)
	@$(call install,$(SUITE_EXTRAS))
	@touch $@ $(VENV)/.for-run

$(VENV)/.for-test: pyproject.toml
	@echo 'Installing planc into $(VENV)'
	@test -x $(BIN)/python || $(PYTHON) -m venv $(VENV)
	@$(call install,test)
	@touch $@ $(VENV)/.for-run $(VENV)/.for-suite

clean:
	rm -rf $(VENV) .planc build reports .coverage .coverage.* htmlcov
