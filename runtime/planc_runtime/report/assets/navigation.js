// Navigation within a page: its address names a scenario or a finding, and Back returns to the
// same place.
//
// The browser cannot restore a place by itself, because that depends on the sections that were
// expanded, and on timelines that are drawn only after the page has loaded.

class Navigation {
  constructor(scenarios) {
    this.scenarios = scenarios;
    this.sections = [...document.querySelectorAll("details")];
    addEventListener("click", (event) => this.clicked(event));
    addEventListener("scrollend", () => this.remember());
    addEventListener("pagehide", () => this.remember());
    addEventListener("popstate", () => this.arrive(history.state));
    // A reload may show another run, in which the remembered place means nothing.
    const isReturn = performance.getEntriesByType("navigation")[0]?.type === "back_forward";
    this.arrive(isReturn ? history.state : null);
  }

  clicked(event) {
    const scenario = event.target.closest("details.scenario > summary")?.parentElement;
    const isExpanding = scenario && !scenario.open && !event.target.closest("a");
    this.remember(isExpanding ? `#${scenario.id}` : undefined);
    // A link to the current address adds no entry to the history, but must still open its target.
    if (event.target.closest("a[href^='#']")?.href === location.href) {
      event.preventDefault();
      this.showAddressed();
    }
  }

  remember(address) {
    history.replaceState({
      top: scrollY,
      expanded: this.sections.map((section) => section.open),
      scenarios: Array.from(this.scenarios.values(), (scenario) => scenario.place()),
    }, "", address);
  }

  arrive(place) {
    return place?.expanded.length === this.sections.length ? this.restore(place) : this.showAddressed();
  }

  async restore(place) {
    this.sections.forEach((section, n) => { section.open = place.expanded[n]; });
    await this.drawn();
    [...this.scenarios.values()].forEach((scenario, n) => scenario.restore(place.scenarios[n]));
    scrollTo({ top: place.top });
  }

  async showAddressed() {
    let id = location.hash.slice(1);
    try { id = decodeURIComponent(id); } catch { /* a malformed fragment is used as it is */ }
    const target = id && (document.getElementById(id) || document.getElementById(location.hash.slice(1)));
    const scenario = target && target.closest("details.scenario");
    if (scenario) scenario.open = true;
    const finding = target && target.closest("details.found");
    if (finding) finding.open = true;
    await this.drawn();
    if (scenario) this.scenarios.get(scenario).selectFinding(target.dataset.id);
    if (target) (finding || scenario || target).scrollIntoView();
  }

  drawn() {
    return Promise.all([...this.scenarios].map(([element, scenario]) => element.open && scenario.open()));
  }
}
