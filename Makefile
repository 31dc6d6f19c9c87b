# Two commands do everything on a machine that has Python 3.11 or later and nothing else:
#   make run    real plans, on the simulator and on a real three-node etcd, to a table of verdicts
#   make test   the whole test suite
PYTHON ?= python3
VENV   ?= .venv
BIN    := $(VENV)/bin

PIP    := $(BIN)/python -m pip install --quiet --disable-pip-version-check
# In seconds by uv; by pip, which takes a minute or more, where uv can't be had or knows no index.
# Compiled once, and not by each process and node where Python may not write what it has compiled.
install = { $(PIP) uv && $(BIN)/uv pip install --quiet --compile-bytecode --python $(BIN)/python -e '.[$(1)]'; } 2>/dev/null \
	|| $(PIP) -e '.[$(1)]'
OF_SUITES := inputs,quickstart,sql,systems,tls

.PHONY: run suite test coverage check docs renew clean

run: $(VENV)/.for-run
	$(BIN)/planc compile plans
	$(BIN)/planc run plans/quickstart --on sim --coverage
	# Status 3 and 4: nothing failed, and the table says in words what a busy machine left unproven,
	# or what a machine lacks that skipped all of it.
	$(BIN)/planc run plans/etcd/etcd.plan --on local || [ $$? -ge 3 ]

# One folder of plans/, with all that PyPI has of what it needs: make suite NAME=mesh [ON=sim]
NAME := quickstart
ON   := local
suite: $(VENV)/.for-suite
	$(BIN)/planc run plans/$(NAME) --on $(ON)

# Three workers also on two cores: most of what takes long waits for real servers and real time.
SUITE := pytest -n 3 --dist worksteal --durations 10 $(TESTS)

test: $(VENV)/.for-test
	# Once, and not by each of the thousand processes that tests start.
	$(BIN)/python -m compileall -q compiler grammar runtime
	$(BIN)/python -m $(SUITE)

# The same, and which lines and branches it runs. Apart, for it takes nearly twice the processor time.
coverage: $(VENV)/.for-test
	$(BIN)/coverage erase
	$(BIN)/coverage run -m $(SUITE)
	$(BIN)/coverage combine --quiet
	$(BIN)/coverage report --skip-covered --show-missing --sort=cover

# What continuous integration asks beside the tests.
check: $(VENV)/.for-test
	$(BIN)/ruff check .
	$(BIN)/ruff format --check .
	$(BIN)/mypy
	$(BIN)/lint-imports --no-cache
	$(BIN)/planc compile plans --check
	$(BIN)/planc lint plans

# Everything that is made from something else: after a change of the grammar, a word or the emitter.
renew: $(VENV)/.for-test
	$(BIN)/python -m planc_grammar.build
	$(BIN)/python -m planc_grammar.editors
	for source in planc_grammar planc.lint planc.vocabulary planc.vocabulary.backends planc.diagnostics.codes; do \
	    $(BIN)/python -m $$source.reference docs/reference || exit 1; done
	$(BIN)/planc compile plans
	sed -i '/^| row/,$$d' docs/catalogue.md
	$(BIN)/planc list --rows --format markdown >>docs/catalogue.md
	PLANC_UPDATE_GOLDEN=1 $(BIN)/python -m pytest -q tests/golden

# The site of docs/, from its index.html; what is linked must be there, warnings are errors.
docs: $(VENV)/.for-test
	$(BIN)/sphinx-build -q -E -W --keep-going -d build/doctrees docs build/docs
	@echo build/docs/index.html

$(VENV)/.for-run: pyproject.toml
	test -x $(BIN)/python || $(PYTHON) -m venv $(VENV)
	$(call install,quickstart)
	touch $@

$(VENV)/.for-suite: pyproject.toml
	test -x $(BIN)/python || $(PYTHON) -m venv $(VENV)
	$(call install,$(OF_SUITES))
	touch $@ $(VENV)/.for-run

$(VENV)/.for-test: pyproject.toml
	test -x $(BIN)/python || $(PYTHON) -m venv $(VENV)
	$(call install,test)
	touch $@ $(VENV)/.for-run $(VENV)/.for-suite

clean:
	rm -rf $(VENV) .planc build reports .coverage .coverage.* htmlcov
