/** The words that belong to no query or action. */
import { phrases, type Unit } from '#agent/features/work/queries/public/question.ts';
import type { OperationName } from '#mesh/approvals/catalogue.ts';

/** Function words and requests to display, which do not change what a question asks. Orders accept only a few of them. */
export const FILLERS =
  phrases(`a, an, the, of, on, for, to, at, in, by, from, about, across, among, out of all, per, as, is, are, am, be, been, being, do, does, has, have,
  having, got, me, my, us, our, your, i, we, you, can, could, would, may, want, need, like, to know, know, see, show, showing, shown up, show up, list, tell, give, get, find,
  find out, display, print, view, look, looks, looking, look at, take a look, have a look, let me, pull up, bring up, report, reporting, measure, read, reading, say, run, perform,
  make sure, verify, confirm, test, which, what, who, whose, whichever, whatever, whoever, where, how, how much, much, that, this, these, those, there, here, with, then, also,
  too, so, very, really, pretty, quite, just, only, still, currently, current, now, right now, at the moment, at present, presently, already, again, yet, quick, brief, simple,
  whole, entire, overall, both, either, each other one, some, doing, getting, gets, going, goes, seem, seems, sitting, level, amount, number, value, percentage, result,
  wondering, wonder, curious, possible, is it possible, able, enough, plenty, installed, pending, waiting, outstanding, behind, missing, on the network, on my network,
  in the network, on the lan, in use right now, in total, side by side, respectively, combined with, exactly what, keep an eye on, monitor, watch, breakdown, readout, figure, data, table, picture, look like, stay, staying, keeping, interesting, way, asap, mind,
  giving, telling, listing, finding, go, come, appear, approximately, general, basic, detailed, worried, concerned, think, hoping, love, wish, sure, double check,
  across the board, individual, individually, separately, stand, standing, sits, called, named, out there, over there, up there, over on, at all, by any chance, themselves, anymore, even,
  against, through, into, inside, regarding, concerning, right, rather, fairly, somewhat, way too, far too, a little, kinda, sort of, become, becoming, holding, report back,
  output, look up, look into, look over, go through, go over, name, work out, identify, spot, detect, search, look for, looking for, out of them,
  of the bunch, of all, under the hood, this minute, as of now, so far, live, real, actual, exact, rough, short summary, little bit, near, nearing, close to, approaching,
  remind me what, tail, dump, grab, fetch, pull, showed up, popped up, nearly, almost, roughly, around, quite a bit, a bit, these days, actually, really need, inspect, review, examine, query, ask, help me, would help, help, be aware of, aware of, trouble you, bother you, -h, trying to, figure out, find me, interested in, idea, any idea, happen to, in celsius,
  poor, poor old, damn, bloody, stupid, on earth, feel, feels, feeling, possibly, basically, anyway, at this moment, at this time, at home, in the house, inform, peek, glance, by now, in general`);

/** Words with a grammatical role, by that role. */
export const KEYWORDS = {
  and: 'and, plus, as well as, along with, together with',
  or: 'or',
  nor: 'nor',
  but: 'but',
  comma: ',',
  not: 'not, no, non, never, neither, no longer, zero',
  without: 'without, lacking, lack, lacks',
  except: `except, except for, apart from, other than, aside from, just not, only not, but leave, but skip, but leave out, besides, barring, forget about, excluding, exclude, skip, skipping, ignore, ignoring, leave out, leaving out, minus, save for,
    not counting, not including, with the exception of, omit, omitting, but not`,
  if: 'if, whether',
  pronoun: 'it, its, they, their, them, that one, itself',
  all: 'all, every, each, everywhere, everything, everybody, everyone, every single',
  any: 'any, anything, somebody, anyone, anybody, anywhere, something, someone, somewhere',
  nodes:
    'nodes, machines, boards, computers, devices, hosts, boxes, servers, ones, members, rigs, pcs, setup, mesh, cluster, fleet, homelab',
  node: 'node, machine, board, computer, device, host, box, server, one, member',
  system: 'system, systems, sys',
  count: 'how many, count, number of',
  anomalies: `anomalies, anomaly, unusual, unexpected, funny, fishy, inconsistent, mismatch, outlier, difference, differs, differ, different, compare, comparison, compared, versus, odd, weird, strange, suspicious, abnormal,
    out of the ordinary, stands out, stand out, odd one out, the same, same`,
  sort: 'sort, sorted, rank, ranked, ranking, order, ordered, in order',
  more: 'more, higher',
  less: 'less, fewer',
  than: 'than',
  first: 'first, at the top, on top',
  between: 'between',
  recent: 'recent, recently, lately, latest, newest, new, last hour, past hour, last 1 hour',
  today: 'today, this morning, tonight, this evening, this afternoon',
  past: 'was, were, did, had, happened',
  when: 'when',
  since: 'since',
  why: 'why',
  running: 'running, runs, active, working, started, up and running',
  stopped: 'stopped, inactive, dead',
  online:
    'online, alive, responding, responsive, reachable, awake, connected, answering, still there, still on, powered on, switched on, turned on',
  offline: 'offline, down, unreachable, unresponsive, off, disconnected, asleep',
  resources: 'resource, performance, vitals',
  bad: 'bad, serious, critical, worrying, important, alarming',
  log: 'logged, logging',
} as const;

export const ASPECTS = {
  free: 'free, left, available, remaining, remain, remains, spare, to spare, unused, left over, headroom',
  used: `used, use, uses, using, usage, in use, utilization, utilized, utilised, utilisation, consumption, consuming, consumes, consumed, occupied, taken, taking, taking up, takes up, using up, used up,
    eating, gobbling, gobbling up, sucking up, soaking up, eating up, eats, hogging, hogs, chewing up`,
  total: 'total, size, capacity, how big, how large',
} as const;

export const LEVELS = {
  high: 'high, spiking, through the roof, excessive, a ton of, loads of, flat out, heavy, heavily, under heavy, under high, too much, a lot of, lots of, maxed out, maxed, pegged, elevated',
  low: 'low, short, out of, running out, run out, runs out, ran out, tight, little, not much, not enough, almost out of, nearly out of, about to run out, starved, starved of, starved for, nearly out, almost out, scarce',
} as const;

/**
 * Superlatives, as [sort order, sense, words]. `size` words rank by total size if the query reports one; `length` words
 * rank by time.
 */
export const SUPERLATIVES = [
  ['top', 'amount', 'most, under the most, under most'],
  ['bottom', 'amount', 'least, fewest, under the least'],
  [
    'top',
    'level',
    'highest, under the highest, under the heaviest, greatest, heaviest, maximum, max, descending, high to low, decreasing',
  ],
  ['bottom', 'level', 'lowest, lightest, minimum, min, ascending, low to high, increasing'],
  ['top', 'size', 'biggest, largest, hungriest'],
  ['bottom', 'size', 'smallest'],
  ['top', 'length', 'longest'],
  ['bottom', 'length', 'shortest, most recently, most recent'],
  ['top', 'speed', 'slowest, worst'],
  ['bottom', 'speed', 'fastest, quickest, best'],
  ['top', 'list', 'top'],
  ['bottom', 'list', 'bottom'],
] as const;

export const COMPARISONS = {
  '>': 'more than, over, above, greater than, higher than, bigger than, larger than, longer than, exceed, exceeding, in excess of, beyond, past, >, rises above, climbs above',
  '>=': `at least, at the least, at the very least, at minimum, >=, minimum of, hits, reaches, reached, at or above, at or over,
    greater than or equal to, more than or equal to, higher than or equal to, equal to or above, equal to or greater than, equal to or more than`,
  '<': 'less than, under, below, fewer than, lower than, smaller than, shorter than, beneath, <, drops below, drop below, falls below, dips below, drops under, dropped below',
  '<=': `at most, at the most, at the very most, at maximum, <=, up to, up to and including, maximum of, max of, at or below, at or under, no longer than,
    less than or equal to, lower than or equal to, equal to or below, equal to or less than, equal to or lower than`,
  '=': 'exactly, equal to, equals, =',
} as const;

export const NEGATED = { '>': '<=', '>=': '<', '<': '>=', '<=': '>' } as const;

/** Comparisons that follow their number. */
export const BOUNDS = {
  '>=': 'or more, or higher, or above, or over, or greater, or longer, or hotter, or warmer, or fuller, or busier, or bigger, or larger, and higher, and above, +, and up, and over',
  '<=': 'or less, or lower, or below, or under, or fewer, or cooler, or colder, or smaller, or shorter, and lower, and below, and under',
} as const;

export interface Scale {
  readonly unit: Unit;
  /** Converts a value from the spoken unit to the unit of the query's column. */
  readonly convert: (value: number) => number;
}

const times = (unit: Unit, factor: number): Scale => ({
  unit,
  convert: (value) => Math.round(value * factor * 1_000) / 1_000,
});
const SCALES: readonly (readonly [string, Scale])[] = [
  ['%, percent, per cent, pct', times('percent', 1)],
  [
    'degrees, degree, deg, °, °c, ° c, c, ℃, celsius, centigrade, degrees c, degrees celsius, deg c',
    times('celsius', 1),
  ],
  [
    'f, °f, ° f, fahrenheit, degrees f, degrees fahrenheit',
    { unit: 'celsius', convert: (value) => Math.round(((value - 32) * 50) / 9) / 10 },
  ],
  ['kb, kib, kilobytes', times('bytes', 2 ** 10)],
  ['mb, mib, meg, megs, megabyte, megabytes', times('bytes', 2 ** 20)],
  ['g, gb, gib, gig, gigs, gigabyte, gigabytes', times('bytes', 2 ** 30)],
  ['tb, tib, terabyte, terabytes', times('bytes', 2 ** 40)],
  ['ms, millisecond, milliseconds, msec', times('ms', 1)],
  ['s, sec, secs, second, seconds', times('seconds', 1)],
  ['m, min, mins, minute, minutes', times('seconds', 60)],
  ['h, hr, hrs, hour, hours', times('seconds', 3_600)],
  ['d, day, days', times('seconds', 86_400)],
  ['week, weeks', times('seconds', 7 * 86_400)],
  ['month, months', times('seconds', 30 * 86_400)],
  ['year, years', times('seconds', 365 * 86_400)],
];
export const UNITS: ReadonlyMap<string, Scale> = new Map(
  SCALES.flatMap(([words, scale]) => phrases(words).map((word) => [word, scale] as const)),
);

/** Verbs of change, with the nearest operation, whose risk class a refusal names. */
export const CHANGES: readonly (readonly [nearest: OperationName, words: string])[] = [
  [
    'wipe',
    'wipe, erase, format, delete, destroy, clean, clear, purge, overwrite, empty, reset, reflash, flash, free up, nuke, get rid of, make room, make space, truncate',
  ],
  ['reboot', 'reboot, restart, power-cycle, bounce, reload'],
  [
    'shutdown',
    'shutdown, shut, power, poweroff, turn, switch, stop, halt, suspend, kill, terminate, end, unplug, disable, enable, start, wake, sleep, cool down, cool off',
  ],
  ['agent-push', 'update, upgrade, install, uninstall, deploy, push, patch, downgrade, upload, execute'],
  ['member-remove', 'remove, forget, evict, kick, drop, leave, join, add, invite'],
  ['member-bar', 'bar, ban, block, unbar'],
  [
    'policy-set',
    `close, set, change, rename, move, copy, write, edit, approve, deny, allow, configure, create, rotate, promote, migrate, make, fix, repair, reduce, increase, lower, raise, limit,
      expand, resize, unmount, harden, lock, cancel, undo, sync`,
  ],
];

/**
 * Things that people ask about and no query reports. Listing them also keeps the spelling corrector from changing them
 * into a similar word.
 */
export const UNSUPPORTED =
  phrases(`fan, swap, battery, wifi, wi-fi, internet, traffic, bandwidth, speed, weather, user, password, file, folder, directory, driver, firmware, bios,
  voltage, light, lamp, heater, printer, router, container, backup, smart, inode, cache, time, date, clock, cost, yesterday, ago, history, trend, average, peak, forecast, will,
  until, public, external, outside, post, story, store, sport, certificate, firewall, screen, sound, log level, logging level, audit log, audit trail`);

/** Common systemd services, which are recognised without the word "service". */
export const SERVICES =
  phrases(`nginx, apache, apache2, httpd, caddy, ssh, sshd, docker, containerd, cron, mosquitto, redis, redis-server, postgres, postgresql, mysql, mariadb,
  samba, smbd, nfs-server, plex, plexmediaserver, jellyfin, pihole, pihole-ftl, dnsmasq, unbound, grafana, grafana-server, prometheus, influxdb, homeassistant, home-assistant,
  homebridge, zigbee2mqtt, nodered, node-red, octoprint, cups, avahi-daemon, tailscaled, fail2ban, ufw, syncthing, networkmanager, networking, chrony, ntp, openssl, k3s`);

/** Capabilities that the agent detects itself. They have a meaning on every mesh. */
export const CAPABILITIES = {
  'ai-inference': 'ai, a i, ai inference, inference, ai accelerator, npu',
  camera: 'camera',
  gpio: 'gpio',
  bluetooth: 'bluetooth',
  'audio-input': 'microphone',
  'audio-output': 'speaker',
  'code-execution': 'code execution',
  'data-processing': 'data processing',
  gpu: 'gpu',
  'arch=arm64': 'arm64, arm, aarch64',
  'arch=x64': 'x64, x86, x86-64, x86_64, amd64',
} as const;
