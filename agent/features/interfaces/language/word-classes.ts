/** Classes of everyday English words that no vocabulary needs to list. */
import { phrases } from '#agent/features/work/queries/public/question.ts';

/** Returns a regular expression's source that matches any phrase of a comma-separated list, longest first. */
export const anyOf = (list: string): string =>
  `(?:${phrases(list)
    .toSorted((a, b) => b.length - a.length)
    .join('|')})`;

/** Adverbs, hedges and particles. They never decide what a question asks. */
export const MODIFIERS = `absolutely, apparently, clearly, completely, entirely, essentially, eventually, fully, generally, genuinely,
  happily, hopefully, literally, mostly, nicely, normally, obviously, officially, particularly, perhaps, physically, precisely,
  probably, reasonably, reliably, seriously, somehow, specifically, successfully, suddenly, supposedly, surely, technically,
  totally, usually, terribly, awfully, dangerously, worryingly, secretly, quietly, briefly, along, though, indeed, else, lot,
  bit, tad, enough, decent, proper, nice, various, usual, particular, sort, kind, whereabouts, ever, lol, eh, huh, ought, should,
  might, much, many, keep, kept, manage, going, soon, reckon, guess, suppose, believe, forgot, forgotten, recall, notice`;

/** Verbs, adjectives and nouns of wide use. They do not decide what a question asks if another word names its topic. */
export const LIGHT_WORDS = `put, set, make, made, take, took, taken, send, sent, give, gave, given, go, went, gone, come, came, end, turn,
  bring, brought, leave, left, hold, held, sit, sat, stand, stay, live, run, ran, use, used, using, work, try, pick, choose, chose,
  say, said, hear, heard, saw, seen, feel, share, provide, contain, include, involve, expect, trust, rely, count, bother,
  care, worry, mention, complain, hit, reach, land, wait, happen, become, remain, carry, cope, handle, suffer, experience, assign,
  configure, enter, type, point, paste, visit, ssh, connect, up, out, back, away, ready, due, good, ok, okay, fine, right, correct,
  real, main, fresh, available, possible, worth, important, total, amount, state, situation, sign, chance, way, moment, news,
  story, name, its, more, same, new, big, bigger, mounted, plugged, attached, useful, docker, behind, first, since, last, old, using,
  usb, home, house, system, server, network, today, day, trouble, access, level, look, percent, need`;

/** Words for people on whose behalf a user may ask, as in "for my wife". */
export const BYSTANDERS = `wife, husband, partner, son, daughter, kids, children, family, friend, friends, mum, mom, dad, parents,
  guests, flatmate, roommate, neighbour, neighbor`;

/**
 * Synonyms in questions. Each key is the wording that the vocabularies accept, and its value lists patterns that mean
 * the same.
 */
export const SYNONYMS: Readonly<Record<string, string>> = {
  crashed: `fallen over, fell over, fall over, falling over, conked out, packed up, packed in, given up, gave up, keeled over, blown up,
    locked up, seized up, croaked, bombed, borked, gone belly up, bitten the dust, kicked the bucket`,
  ok: `ticking along, ticking over, humming along, chugging along, in good shape, in good health, hanging in there, doing its job,
    doing its thing, doing their job, usable, sorted, fixed, recovered, survive, survived, good to go, back to normal, better`,
  online:
    'back(?=$| yet| now| again), back on, around, present, accounted for, on the network, visible, pingable, showing up, checking in',
  offline:
    'awol, mia, absent, dark, out of action, unplugged, dropped off, off the network, not there, not (?:responding|answering|reachable|online|showing up|up)',
  'been up': 'been on, been going, been powered, been powered on, been awake, been switched on',
  'how long': 'how many days, how many hours, how many weeks',
  nodes: 'pis, raspberry pis, raspberries, rpis, raspis, units, boxen',
  'go offline': 'stop answering, stop working, stop talking, go quiet, go silent, give up, conk out, pack up',
  when: 'what day, which day, what date, what time, how long ago',
  node: 'pi, raspberry pi, raspberry, rpi, raspi',
  updates:
    'update, upgrade, upgrades, fixes, patches, security fixes, security patches, new releases, new versions, anything newer, anything new(?= for)',
  'up to date': 'current, fully patched, on the (?:latest|newest)(?: (?:version|image|release)s?)?',
  outdated: 'stale, behind, obsolete, due an update, due for an update, upgradable, upgradeable',
  'backed up': 'back up, backing up, backs up, backuped',
  backup: 'offsite copy, off-site copy, safety copy, backup copy, backup job, backup run',
  logged: 'thrown, threw, throwing, spat out, spitting out',
  'the least load': 'the least (?:to do|work)',
  'the most load': 'the most (?:to do|work)',
  tested: 'test, verified, verify, checked, proven, tried, validated, rehearsed',
  deleted:
    'gone missing, went missing, gone, gone for good, disappeared, vanished, wiped, trashed, binned, thrown away, got rid of, (?:did|have) (?:i|we) (?:lose|lost)',
  replicated: 'copied, mirrored, duplicated, synced',
  size: 'space, room, disk space, storage',
  'disk space': 'card space, capacity, gigs, gigabytes',
  disk: 'card, cards, microsd, micro sd, usb stick, stick, nvme',
  'using the most memory': 'the heaviest, the hungriest, the greediest, the biggest hog',
  undervoltage: 'power supply, power supplies, psu, enough power, low voltage, voltage, brownouts, underpowered',
  'depends on': 'relies on, rely on, depend on',
  model: 'generation, sort of board, kind of board',
  apps: 'containers, stacks',
  data: 'database, db',
  installable: 'on offer, to choose from',
  'i install': 'i add',
  'mac address': 'mac',
  address: 'addy, web link, login page, homepage',
  'needs attention': 'needs (?:fixing|doing|sorting|looking at|a look)',
  status: 'state of play, state of affairs, lowdown, verdict, damage',
  'all nodes': '(?<=are |is )the (?:other nodes|others|rest|remaining nodes)',
  any: 'any other',
  all: 'all \\d(?= apps| services| of)',
  suspicious: 'dodgy, sketchy, shady, nasty, untoward, sus',
  'what is running':
    '(?:everything|all|what) (?:that )?(?:runs|is running|lives), (?:was|is) anything (?:running|hosted), what (?:was running|ran|was)(?= on)',
  'most memory': '(?:biggest|worst) (?:memory|ram) hog',
  'last seen': 'last (?:alive|up|on|around|reachable|working|respond|answer|check in|report in), stop reporting',
  down: 'downtime, outages?',
  connection: '(?:wifi|wi-fi|network|ethernet) (?:link|connection|signal)',
  'pending updates':
    '(?:packages|things) (?:are )?(?:waiting|need|ready) to be (?:upgraded|updated|installed), (?:apt|os|debian|kernel) (?:updates|upgrades)',
  problems: 'hiccups, glitches, gremlins, dramas, fires, surprises, complaints, worries, concerns, red flags, troubles',
  stopped: 'paused, disabled, suspended, switched off, turned off',
};

/** Phrases that say how an order is meant, and change neither its targets nor its time. */
export const MANNERS = `instead, again, anyway, properly, nicely, carefully, completely, fully, quick, manually, one at a time,
  one by one, one after the other, one after another, in turn, and see if that helps, and see if it helps, to see if that helps,
  from now on, right now, now, straight away, for real, after all, already, over, once more, as well, too, then`;

/** Phrases that make an order temporary. They fit an order to stop something, and contradict an order to remove it. */
export const TEMPORARY = `for now, for a bit, for a while, for a moment, for the time being, for a few minutes, for a few days, for a little while, for the night, for today, temporarily, until i say so,
  until further notice, until i am back, until we are back, until i need it, without deleting it, without removing it, but keep it installed`;

/** The words of the classes above. They are never treated as typos, even if no vocabulary has them. */
export const CLASSED_WORDS: ReadonlySet<string> = new Set(
  [MODIFIERS, LIGHT_WORDS, BYSTANDERS, ...Object.values(SYNONYMS)].join(' ').match(/[a-z]+/g),
);
