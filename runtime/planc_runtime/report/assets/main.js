// Entry point of the page: lazy rendering of scenarios, and printing.

const scenarios = new Map(
  Array.from(document.querySelectorAll("details.scenario"), (element) => [element, new Scenario(element)]),
);

// Switch to the light theme and expand all sections for printing.
function preparePrint() {
  const theme = document.documentElement.dataset.theme;
  const closed = [...document.querySelectorAll("details:not([open])")];
  document.documentElement.dataset.theme = "light";
  for (const details of closed) {
    details.open = true;
    if (scenarios.has(details)) scenarios.get(details).open();
  }
  redrawAll();
  addEventListener("afterprint", () => {
    if (theme) document.documentElement.dataset.theme = theme;
    else delete document.documentElement.dataset.theme;
    for (const details of closed) details.open = false;
    redrawAll();
  }, { once: true });
}

// Render closed scenarios while the browser is idle, because printing does not wait for them.
async function prepareClosed() {
  for (const [element, scenario] of scenarios) {
    if (element.open) continue;
    await new Promise((done) => { (window.requestIdleCallback || setTimeout)(done); });
    await scenario.open();
  }
}

startCopying();
for (const [element, scenario] of scenarios) {
  element.addEventListener("toggle", () => { if (element.open) scenario.open(); });
}
addEventListener("beforeprint", preparePrint);
addEventListener("load", prepareClosed);
new Navigation(scenarios);
