// The parts of the page, as functions from the sentinel's JSON to elements. Text only ever becomes a text node.

// h makes an element. Children that are false, null or empty are left out.
export function h(tag, className, ...children) {
  const element = document.createElement(tag);
  if (className) element.className = className;
  element.append(...children.flat(2).filter(Boolean));
  return element;
}

// Each health and outcome has a tone: a colour and a shape. Verdicts bring their own.
const tones = {
  "up": "good", "completed": "good", "running": "busy", "not following": "warn", "aborted": "warn",
  "not answering": "bad", "down": "bad",
};

const sentenceCase = text => text.charAt(0).toUpperCase() + text.slice(1);
const status = (word, tone = tones[word]) => h("span", `status ${tone}`, sentenceCase(word));
const tag = (text, tone = "") => h("span", `tag ${tone}`, text);
const whole = n => n.toLocaleString("en-US");
const two = n => String(n).padStart(2, "0");

export const plural = (n, one, many = one + "s") => `${whole(n)} ${n === 1 ? one : many}`;

// dated is a moment in the browser's time zone, to the second.
export function dated(ms) {
  const t = new Date(ms);
  return `${t.getFullYear()}-${two(t.getMonth() + 1)}-${two(t.getDate())} ` +
    `${two(t.getHours())}:${two(t.getMinutes())}:${two(t.getSeconds())}`;
}

export const zone = () => new Intl.DateTimeFormat("en", { timeZoneName: "short" }).formatToParts()
  .find(part => part.type === "timeZoneName").value;

function moment(ms) {
  const t = new Date(ms);
  const element = h("time", "", `${dated(ms)}.${String(t.getMilliseconds()).padStart(3, "0")}`);
  element.dateTime = t.toISOString();
  return element;
}

function bytes(n) {
  const units = ["B", "KiB", "MiB", "GiB", "TiB"];
  const power = Math.min(Math.floor(Math.log2(Math.max(n, 1)) / 10), units.length - 1);
  return `${power ? (n / 1024 ** power).toFixed(1) : n} ${units[power]}`;
}

const duration = ms => ms >= 1000 && ms % 1000 === 0 ? `${whole(ms / 1000)} s` : `${whole(ms)} ms`;

const ids = { areShown: false, sentinels: [] };

// setIds says whether texts keep their ids, and gives the sentinels whose addresses can stand in for them.
export function setIds(areShown, sentinels) {
  Object.assign(ids, { areShown, sentinels });
}

// plain folds the ids of a text away: those of sets, sentinels, groups and runs.
function plain(text) {
  if (ids.areShown) return text;
  const name = (id, at) => ids.sentinels.find(s => s.id === id)?.address || (at ? "…" : "a former sentinel");
  return text.replace(" after set 0.0.0", "")
    .replace(/\b\d+\.[0-9a-f]{1,16}\.(\d+)\b(?![.:]\d)/g, (id, count) => id.length > 16 ? `#${count}` : id)
    .replace(/(?<![\w.-])(?:[0-9a-f]{40}|[0-9a-f]{16})(?![\w-]|\.\w)/g, name)
    .replace(/: …$/, "").replace("archive … ", "archive ");
}

export function listItem({ name, verdict: { tone, word } }) {
  return [h("span", `status ${tone}`), h("bdi", "name", name),
    h("span", tone === "good" ? "unseen" : `word ${tone}`, word)];
}

export function heading({ name, verdict: { tone, word } }) {
  return [h("h1", "", h("bdi", "", name)), status(word, `${tone} pill`)];
}

export const verdict = ({ tone, sentence }) => h("p", `verdict ${tone}`, plain(sentence));

const questions = { service: "Served now", survival: "Loss of a machine", restore: "Restore" };

const remedy = (text, code) => h("p", "remedy", text && [h("b", "", "Remedy: "), `${text}. `], code && tag(code));

export function answers(verdict) {
  return Object.entries(questions).map(([field, question]) => {
    const answer = verdict[field];
    return h("div", field, h("dt", "", status(question, answer.tone)),
      h("dd", "", h("bdi", "", plain(answer.text)), answer.remedy && remedy(answer.remedy)));
  });
}

const isOfMove = (fleet, problem) => fleet.move?.codes.includes(problem.code);

// problems puts an application that is cut off first, as the verdict does.
export function problems(fleet) {
  const isOutage = problem => problem.code === "front-no-primary";
  return fleet.problems.filter(problem => !isOfMove(fleet, problem))
    .toSorted((a, b) => isOutage(b) - isOutage(a)).map(problemItem);
}

function problemItem(problem) {
  return h("li", "", problem.findings.map(text => h("p", "", h("bdi", "", sentenceCase(plain(text))))),
    remedy(problem.remedy, problem.code));
}

// move leaves out the problem moving-in, whose remedy does not fit every stage.
export function move(fleet) {
  const { "old-server": address, tone, text, next } = fleet.move;
  const own = fleet.problems.filter(problem => isOfMove(fleet, problem) && problem.code !== "moving-in");
  return [h("h2", "", "Move", h("small", "", "from the old server ", h("span", "address", address))),
    h("p", `verdict minor ${tone}`, text), h("ul", "troubles", own.map(problemItem)),
    h("p", "remedy next", h("b", "", "Next: "), next)];
}

function link(fleet) {
  const element = h("a", "", h("bdi", "", fleet.name));
  element.href = new URL(`#${fleet.key}`, document.URL);
  return element;
}

const slotCount = 16384;
const shardTones = 6; // page.css has so many.
const rangesShown = 4;

// cluster is the card of a strict cluster: its verdict, a bar of all slots, and a row for each shard. On the page of a
// shard, whose key is given, only that shard has a row and a full colour.
export function cluster(cluster, key) {
  const shards = cluster.shards.map((shard, i) => ({ ...shard, tone: shard.serves ? `shard-${i % shardTones}` : "unserved" }));
  const isShown = shard => key === undefined || shard.key === key;
  const bar = h("div", "track slots", shards.map(shard => shard.ranges.map(range => slotBar(shard, range, isShown(shard)))));
  Object.assign(bar, { role: "img", ariaLabel: "The slots by shard" });
  return h("section", "card cluster",
    h("h2", "", "Cluster", h("small", "", `${plural(shards.length, "shard")}, `, h("span", "address", cluster.id))),
    verdict(cluster.verdict), key === undefined && h("dl", "answers", answers(cluster.verdict)),
    h("ul", "troubles", cluster.problems.map(problemItem)),
    bar, h("ul", "shards", shards.filter(isShown).map(shardRow)));
}

function slotBar(shard, [first, last], isShown) {
  const bar = h("span", `bar ${shard.tone} ${isShown ? "" : "faint"}`);
  bar.title = `${shard.name}: ${first}–${last}`;
  bar.style.left = `${100 * first / slotCount}%`;
  bar.style.width = `${100 * (last + 1 - first) / slotCount}%`;
  return bar;
}

function shardRow(shard) {
  const ranges = shard.ranges.slice(0, rangesShown).map(([first, last]) => first === last ? first : `${first}–${last}`);
  if (shard.ranges.length > rangesShown) ranges.push(`and ${whole(shard.ranges.length - rangesShown)} more`);
  const moves = (field, word) => shard[field] > 0 && tag(`${whole(shard[field])} ${word}`, "accent");
  return h("li", "", h("span", `swatch ${shard.tone}`), link(shard), h("span", "ms", plural(shard.slots, "slot")),
    h("span", "details", h("span", "about", ranges.join(", ")), moves("exporting-slots", "leaving"),
      moves("importing-slots", "arriving"), !shard.serves && tag("not served", "bad")));
}

// overview is a row for each primary. Primaries with the same verdict stand under it together.
export function overview(fleets) {
  const groups = Map.groupBy(fleets, ({ verdict }) => `${verdict.sentence} ${verdict.cause}`);
  return [...groups.values()].map(group => {
    const { tone, sentence, cause } = group[0].verdict;
    const title = h("th", tone, plain(sentence), h("small", "", plural(group.length, "primary", "primaries")),
      cause && h("p", "cause", plain(cause)));
    Object.assign(title, { colSpan: 4, scope: "rowgroup" });
    return h("tbody", "", h("tr", "", title), group.map(overviewRow));
  });
}

function overviewRow(fleet) {
  return h("tr", "", h("td", "name", link(fleet)), h("td", "", status(fleet.verdict.word, fleet.verdict.tone)),
    h("td", "address", fleet.primary.address), h("td", "mode", "sync-set" in fleet.record ? "strict" : "asynchronous"));
}

// node is an instance's box; wire is the look of its line to the primary.
function node(instance, wire, ...details) {
  return h("li", `wire ${wire}`, h("div", `node ${tones[instance.health]}`,
    h("div", "address", instance.address || "address not known yet"),
    h("div", "details", status(instance.health), details,
      instance.returning && h("span", "lag", instance.returning.text))));
}

export function picture(fleet) {
  const roles = { leader: tag("leader", "accent"), learner: tag("no vote"), none: tag("not in the group") };
  const sentinels = fleet.sentinels.map(s => node(s, s.health !== "up" ? "off" : s["reports-down"] ? "cut" : "",
    roles[s.role]?.cloneNode(true), s.self && tag("this one"), s["reports-down"] && tag("reports down", "bad")));
  const replicas = fleet.replicas.map(r => node(r, r.health === "up" ? "" : "cut",
    "lag-bytes" in r && !r.returning && h("span", "lag", `lag ${bytes(r["lag-bytes"])}`),
    r["in-sync"] && tag("in sync", "accent"),
    r.candidate && tag("chosen", "accent"), r.priority === 0 && tag("never promoted")));
  const lease = fleet.record["sync-lease"];
  const primary = node(fleet.primary, "", lease && tag(`lease: ${lease}`, lease === "held" ? "accent" : "bad"),
    fleet.record["move-state"] === "following" && tag("old server", "accent"));
  const column = (kind, title, nodes) => h("div", `column ${kind} ${nodes.length ? "" : "bare"}`, h("h3", "", title),
    h("ul", "", nodes.length ? nodes : h("li", "node absent", "None is known")));
  return [column("sentinels", "Sentinels", sentinels), column("primary", "Primary", [primary]),
    column("replicas", "Replicas", replicas)];
}

export function frontPorts({ count, listed }) {
  const tone = ({ code }) => !code ? "good" : code === "front-no-primary" ? "bad" : "warn";
  const box = port => h("li", `node ${tone(port)}`, h("div", "address", port.address),
    h("div", "details", h("span", "lag", sentenceCase(port.text)), port.clients > 0 && tag(plural(port.clients, "client")),
      port.former && tag("before a reload"), port.code && tag(port.code, tone(port))));
  const shown = listed.length < count ? `${listed.length} of ` : "";
  return [h("h2", "", "Front ports", h("small", "", `${shown}${whole(count)} known to this sentinel`)),
    h("ul", "front-ports", listed.map(box))];
}

export function facts(fleet, group) {
  const record = fleet.record;
  const optional = (field, show) => field in record && show(record[field]);
  return [
    ["Epoch", record["config-epoch"]],
    ["Quorum", record.quorum],
    ["Down after", duration(Number(record["down-after-milliseconds"]))],
    ["Recovery time", optional("recover-within-milliseconds", ms => duration(Number(ms)))],
    ["Crash after", optional("crash-after-milliseconds", ms => duration(Number(ms)))],
    ["Mode", "sync-set" in record ? "strict" : "asynchronous"],
    ["In-sync set", ids.areShown && record["sync-set"]],
    ["Lag limit", optional("max-lag-bytes", n => bytes(Number(n)))],
    ["Budget", optional("failover-budget", n =>
      `${record["failover-budget-spent"] ?? 0} of ${n} in ${whole(Number(record["failover-budget-seconds"]))} s`)],
    ["Raft term", String(group.term)],
  ].filter(([, value]) => value).map(([name, value]) => h("div", "", h("dt", "", name), h("dd", "", value)));
}

const stepNames = {
  "report": "Reported down", "odown": "Quorum agrees", "failover": "Failover starts", "takeover": "New driver",
  "candidate": "Replica chosen", "fallback": "Hand-over given up", "promoted": "New primary confirmed",
  "end": "Replicas repointed", "abort": "Aborted",
};

const phaseNames = { choose: "Choosing a replica", promote: "Promoting the replica", repoint: "Repointing replicas" };

// timeline draws each step of a failover as a bar from the step before. A running one has a last bar that grows.
export function timeline(failover, group, nowMs) {
  if (!failover) return [h("h2", "", "Last failover"), h("p", "none", "None is on record.")];
  const running = failover.outcome === "running";
  const addressOf = id => group.members.find(m => m.id === id)?.address || (ids.areShown ? id : "a former sentinel");
  const rows = failover.steps.map(step => ({
    name: stepNames[step.what] ?? step.what, at: step["after-ms"], look: step.what,
    about: ["candidate", "promoted"].includes(step.what) ? step.detail.split(" ")[0] : `by ${addressOf(step.by)}`,
  }));
  const promoted = rows.find(row => row.look === "promoted");
  if (running) {
    rows.push({ name: phaseNames[failover.phase], at: Math.max(nowMs - failover["time-ms"], rows.at(-1).at), look: "now" });
  }
  const total = Math.max(rows.at(-1).at, 1);
  const items = rows.map((row, i) => {
    const from = i ? rows[i - 1].at : 0;
    const bar = h("span", "bar");
    bar.style.left = `${100 * from / total}%`;
    bar.style.width = `${100 * (row.at - from) / total}%`;
    return h("li", `step-${row.look}`, h("span", "what", row.name), h("span", "about", row.about), h("span", "track", bar),
      h("span", "ms", `${whole(row.at)} ms`));
  });
  const origin = failover.steps[0].what === "failover" ? "the request" : "the first report";
  return [
    h("h2", "", running ? "Failover" : "Last failover", h("small", "", `epoch ${failover.epoch}, `, moment(failover["time-ms"])),
      status(failover.outcome)),
    promoted && h("p", "headline", "New primary ", h("strong", "", `${whole(promoted.at)} ms`), ` after ${origin}`),
    h("ol", "steps", items),
  ];
}

// evidence takes the list off the end of a decision's sentence: the replicas considered, or the reports counted.
function evidence({ what, text }) {
  const considered = ["candidate", "abort"].includes(what) && /^(.*?)(?: of)? \[(.* priority .*)\](.*)$/.exec(text);
  if (considered) return [considered[1] + considered[3], considered[2].split("; ")];
  const counted = what === "odown" && /^(.*? quorum \d+\/\d+): (.*)$/.exec(text);
  if (counted) return [counted[1], counted[2].split(/(?<= ms\)), /)];
  return [text, []];
}

const decisionTones = {
  report: "bad", odown: "bad", abort: "warn", remark: "warn", pause: "warn", budget: "warn", "doubtful-set": "warn", failover: "accent",
  candidate: "accent", takeover: "accent", promoted: "good", end: "good", resume: "good",
};

// decisionWords replace the kinds whose names are the protocol's.
const decisionWords = {
  "odown": "down", "-odown": "up again", "remark": "warning", "open": "watch", "set": "in-sync set",
  "doubtful-set": "doubtful set", "task-end": "task ends", "end": "completed", "abort": "aborted",
};

// decisions leaves out the remarks about problems that last: those stand with the verdict.
export function decisions(all, fleet) {
  const list = all.filter(({ code }) => !code || !fleet.problems.some(problem => problem.code === code));
  if (!list.length) return [h("li", "none", "Nothing has been decided yet.")];
  return list.toReversed().map(decision => {
    const [text, items] = decision.problem ? [decision.problem, []] : evidence(decision);
    return h("li", "", moment(decision["time-ms"]),
      tag(decisionWords[decision.what] ?? decision.what, decisionTones[decision.what]),
      h("div", "", sentenceCase(plain(text)),
        items.length > 0 && h("ul", "evidence", items.map(item => h("li", "", plain(item))))));
  });
}
