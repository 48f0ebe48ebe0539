// The page's state, and what keeps it fresh. An event from the sentinel only says that something has changed: what is
// shown always comes from /topology and /history, so a lost event costs one poll's delay and nothing else.

import * as views from "./views.js";

const pollMs = 2000;
const answerMs = 10000; // after which a request has failed
const decisionsAtFirst = 12;
const loading = "Loading…";

const state = {
  topology: null, // of all primaries
  key: location.hash.slice(1), // of the selected one; "" for the overview
  selected: null, // { fleet, group, history, takenAt }, which is read more often than the rest
  decisions: decisionsAtFirst,
  failure: "", // why the last request has failed
  streaming: false,
  showsIds: false,
};

const $ = id => document.getElementById(id);

// The document's own URL may carry the token, which fetch would refuse.
const url = path => new URL(path, location.origin + location.pathname);

// get returns null for a name that is not watched.
async function get(path) {
  const reply = await fetch(url(path), { signal: AbortSignal.timeout(answerMs) });
  if (reply.status === 404) return null;
  if (!reply.ok) throw new Error((await reply.text()).trim());
  return reply.json();
}

// paced runs load whenever the result is called, but one at a time, and after each run it rests for at least restMs and
// some multiple of the run's time: in a storm of failovers the sentinel has better things to do.
function paced(load, restMs, restFactor) {
  let running = false;
  let wanted = false;
  return async () => {
    wanted = true;
    if (running) return;
    for (running = true; wanted;) {
      wanted = false;
      const began = performance.now();
      try {
        await load();
        state.failure = "";
      } catch (error) {
        state.failure = error.name === "Error" ? error.message : "it does not answer";
      }
      const took = performance.now() - began;
      render();
      await new Promise(resolve => setTimeout(resolve, Math.min(Math.max(restMs, restFactor * took), pollMs)));
    }
    running = false;
  };
}

const loadAll = paced(async () => {
  state.topology = await get("topology");
  if (!state.key && fleets().length === 1) select(fleets()[0].key);
}, 250, 8);

const loadSelected = paced(async () => {
  const key = state.key;
  if (!key) return;
  const [topology, history] = await Promise.all([get(`topology?name=${key}`),
    get(`history/?name=${key}&last=${state.decisions + 1}`)]);
  if (key !== state.key) return;
  state.selected = topology && history &&
    { fleet: topology.primaries[0], group: topology.group, history, takenAt: performance.now() };
}, 25, 1);

function refresh() {
  if (document.hidden) return;
  loadSelected();
  loadAll();
}

function select(key) {
  if (key === undefined || key === state.key) return;
  state.key = key;
  if (!key) state.selected = null;
  state.decisions = decisionsAtFirst;
  history.replaceState(null, "", new URL(`#${key}`, document.URL));
  loadSelected();
  render();
  options.get(key)?.scrollIntoView({ block: "nearest" });
}

// A hidden tab gives its stream up, as a browser opens only six connections to a host.
let stream = null;
function listen() {
  if (document.hidden || stream?.readyState === EventSource.CLOSED) {
    stream?.close();
    stream = null;
    state.streaming = false;
  }
  if (document.hidden || stream) return;
  stream = new EventSource(url("events"));
  stream.onmessage = refresh;
  stream.onopen = stream.onerror = event => {
    state.streaming = event.type === "open";
    refresh();
  };
}

// fill gives an element new children unless they equal the old ones, so that selected text survives a refresh.
function fill(element, children) {
  const next = element.cloneNode(false);
  next.append(...children.filter(Boolean));
  if (!next.isEqualNode(element)) element.replaceChildren(...next.childNodes);
}

const byName = new Intl.Collator("en", { numeric: true });

function fleets() {
  const fresh = state.selected?.fleet;
  return (state.topology?.primaries ?? []).map(fleet => fleet.key === fresh?.key ? fresh : fleet);
}

// listed are the primaries that pass the filter, those in trouble first.
function listed() {
  const wanted = $("filter").value.trim().toLowerCase();
  const words = fleet => [fleet.name, fleet.verdict.word, fleet.primary.address, ...fleet.replicas.map(r => r.address)];
  return fleets().filter(fleet => words(fleet).some(word => word.toLowerCase().includes(wanted)))
    .sort((a, b) => a.verdict.rank - b.verdict.rank || byName.compare(a.name, b.name));
}

// options are the list's elements by key. They are kept, so that a refresh cannot swallow a click.
const options = new Map();

function option(fleet) {
  let item = options.get(fleet.key);
  if (!item) {
    item = views.h("li");
    Object.assign(item, { id: `primary-${options.size}`, role: "option", title: fleet.name });
    item.onclick = () => select(fleet.key);
    options.set(fleet.key, item);
  }
  if (item.dataset.state !== fleet.verdict.word) item.replaceChildren(...views.listItem(fleet));
  item.dataset.state = fleet.verdict.word;
  item.ariaSelected = String(fleet.key === state.key);
  return item;
}

function renderList() {
  const all = fleets();
  const list = $("list");
  const items = listed().map(option);
  const troubled = all.filter(fleet => !["healthy", "moving in"].includes(fleet.verdict.word)).length;
  $("side").hidden = all.length < 2 && all.every(fleet => fleet.key === state.key);
  fill($("tally"), [items.length < all.length ? `${items.length} of ${all.length} match` :
    `${views.plural(all.length, "primary", "primaries")}, ${troubled ? `${troubled} in trouble` : "none in trouble"}`]);
  if (items.length !== list.children.length || items.some((item, i) => item !== list.children[i])) {
    list.replaceChildren(...items);
  }
  list.setAttribute("aria-activedescendant", options.get(state.key)?.id ?? "");
  const where = state.topology?.group.address;
  document.title = `${troubled ? `(${troubled}) ` : ""}Valkey Sentinel${where ? ` ${where}` : ""}`;
}

function renderHeader() {
  const group = state.selected?.group ?? state.topology?.group;
  let banner = "";
  if (state.failure) {
    const since = state.topology ? ` What follows is from ${views.dated(state.topology["time-ms"])}.` : "";
    banner = `This sentinel cannot be read: ${state.failure}.${since}`;
  } else if (group?.tilt) {
    banner = "This sentinel is in TILT mode: it has been stalled, and judges nothing for now.";
  } else if (group && !group["in-contact"]) {
    banner = "This sentinel is cut off from its group, so its view may be out of date.";
  }
  $("banner").hidden = !banner;
  fill($("banner"), [banner]);
  document.body.classList.toggle("stale", Boolean(state.failure));
  fill($("self"), [group?.address]);
  const [tone, word] = state.failure ? ["bad", "Offline"] : state.streaming ? ["good", "Live"] : ["warn", "Polling"];
  $("live").className = `status quiet ${tone}`;
  fill($("live"), [word]);
}

function renderTimeline() {
  const { history, group, takenAt } = state.selected;
  const nowMs = history["time-ms"] + (state.failure ? 0 : Math.round(performance.now() - takenAt));
  fill($("timeline"), views.timeline(history["last-failover"], group, nowMs));
}

// notice is what stands in place of a fleet or the overview, "" if one of them can be shown.
function notice() {
  const all = fleets();
  if (state.selected) return "";
  if (!state.topology || all.some(fleet => fleet.key === state.key)) return state.failure ? "Nothing to show." : loading;
  if (!all.length) return "This sentinel watches no primary. Add one with SENTINEL MONITOR.";
  return state.key ? "This sentinel does not watch that primary. Choose one from the list." : "";
}

function renderMain() {
  const text = notice();
  const overview = !text && !state.selected;
  $("empty").hidden = !text;
  $("empty").ariaBusy = String(text === loading);
  fill($("empty"), [text]);
  document.body.classList.toggle("overview", !state.key);
  $("overview").hidden = !overview;
  fill($("overview"), overview ? views.overview(listed()) : []);
  const clusters = state.topology?.clusters ?? [];
  const own = clusters.filter(cluster => cluster.id === state.selected?.fleet.record["shard-cluster"]);
  // An outage of another shard is this shard's applications' outage too, so it comes first.
  const isOutage = own.some(cluster => cluster.verdict.tone === "bad") && state.selected.fleet.verdict.tone !== "bad";
  const ownCards = own.map(cluster => views.cluster(cluster, state.selected.fleet.key));
  fill($("clusters"), overview ? clusters.map(cluster => views.cluster(cluster)) : isOutage ? ownCards : []);
  $("fleet").hidden = !state.selected;
  if (!state.selected) return;
  const { fleet, group, history } = state.selected;
  fill($("heading"), views.heading(fleet));
  fill($("verdict"), [views.verdict(fleet.verdict)]);
  fill($("answers"), views.answers(fleet.verdict));
  fill($("problems"), views.problems(fleet));
  $("move").hidden = !fleet.move;
  fill($("move"), fleet.move ? views.move(fleet) : []);
  fill($("picture"), views.picture(fleet));
  fill($("facts"), views.facts(fleet, group));
  $("front-ports").hidden = !fleet["front-ports"].count;
  fill($("front-ports"), views.frontPorts(fleet["front-ports"]));
  fill($("cluster"), isOutage ? [] : ownCards);
  fill($("decisions"), views.decisions(history.decisions.slice(-state.decisions), fleet));
  $("more").hidden = history.decisions.length <= state.decisions;
  renderTimeline();
}

function render() {
  views.setIds(state.showsIds, state.selected?.fleet.sentinels ?? []);
  renderHeader();
  renderList();
  renderMain();
}

// move selects another primary of the list for an arrow or paging key.
function move(event) {
  const keys = listed().map(fleet => fleet.key);
  const inList = event.currentTarget === $("list");
  const steps = { ArrowDown: 1, ArrowUp: -1, PageDown: 10, PageUp: -10 };
  const step = (inList ? { ...steps, Home: -keys.length, End: keys.length } : { ...steps, Enter: 0 })[event.key];
  if (step === undefined) return;
  event.preventDefault();
  select(keys[Math.min(Math.max(keys.indexOf(state.key) + step, 0), keys.length - 1)]);
  if (event.key === "Enter") $("list").focus();
}

const themes = ["auto", "light", "dark"];

// setTheme also remembers the choice, where the browser allows storage.
function setTheme(theme) {
  try {
    theme ??= localStorage.theme;
    localStorage.theme = theme = themes.includes(theme) ? theme : "auto";
  } catch {
    theme ??= "auto";
  }
  document.documentElement.dataset.theme = theme;
  $("theme").textContent = `Theme: ${theme}`;
}

$("theme").onclick = () => setTheme(themes[(themes.indexOf(document.documentElement.dataset.theme) + 1) % themes.length]);
$("more").onclick = () => {
  state.decisions *= 4;
  loadSelected();
};
$("ids").onclick = () => {
  state.showsIds = !state.showsIds;
  $("ids").ariaPressed = String(state.showsIds);
  render();
};
$("filter").oninput = render;
$("all").onclick = () => select("");
$("filter").onkeydown = $("list").onkeydown = move;
addEventListener("keydown", event => {
  if (event.key !== "/" || event.target === $("filter") || $("side").hidden) return;
  event.preventDefault();
  $("filter").select();
  $("filter").focus();
});
addEventListener("hashchange", () => select(location.hash.slice(1)));

function poll() {
  listen();
  refresh();
}

document.addEventListener("visibilitychange", poll);
setInterval(poll, pollMs);
setInterval(() => state.selected?.history["last-failover"]?.outcome === "running" && renderTimeline(), 100);
$("zone").textContent = views.zone();
setTheme();
poll();
