// The theme, which all pages share. It follows the system until the user selects one.

const THEMES = ["auto", "light", "dark"];
const redrawn = new Set();

function redrawAll() {
  for (const draw of redrawn) draw();
}

function currentTheme() {
  return document.documentElement.dataset.theme || "auto";
}

function setTheme(theme) {
  if (theme === "auto") delete document.documentElement.dataset.theme;
  else document.documentElement.dataset.theme = theme;
  for (const button of document.querySelectorAll("[data-theme-button]")) {
    button.textContent = `theme: ${theme}`;
    button.setAttribute("aria-label", `theme: ${theme}; press for the next`);
  }
  redrawAll();
}

function remembered(key, value) {
  // A page opened from disk may be denied local storage. It then starts with the default.
  try {
    if (value === undefined) return localStorage.getItem(key);
    localStorage.setItem(key, value);
  } catch {
    return null;
  }
  return value;
}

function restoreTheme() {
  const stored = remembered("planc-theme");
  setTheme(THEMES.includes(stored) ? stored : currentTheme());
}

function startTheme() {
  restoreTheme();
  // Back can show a page without loading it, after the theme was changed on another one.
  addEventListener("pageshow", restoreTheme);
  for (const button of document.querySelectorAll("[data-theme-button]")) {
    button.hidden = false;
    button.addEventListener("click", () => {
      const next = THEMES[(THEMES.indexOf(currentTheme()) + 1) % THEMES.length];
      remembered("planc-theme", next);
      setTheme(next);
    });
  }
  matchMedia("(prefers-color-scheme: dark)").addEventListener("change", redrawAll);
}

startTheme();
