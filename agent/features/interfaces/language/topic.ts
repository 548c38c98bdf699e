/**
 * Falls back to a general question about the topic, if a question has no plan in any wording and names exactly one
 * topic. Pure.
 */
import type { Lexicon } from './lexicon.ts';
import { hasUnknownWord, readExactly, utteranceOf } from './read-sentence.ts';
import { changesSomething, type PlanReading } from './reading.ts';
import type { Known } from './reason.ts';
import type { Declared } from './vocabularies.ts';
import { anyOf } from './word-classes.ts';

type Subject = 'app' | 'node' | 'other' | 'none';
type Topic = readonly [words: string, question: string];

const AUTOMATIC = 'auto\\S* ?updat\\w+, automatic\\w* up\\w+, updat\\w+ (?:\\w+ )?automatically';
const LOGS = 'logs, log(?! in| on| level), logged(?! in), printed, errors?';
const TOPICS: Readonly<Record<Subject, readonly Topic[]>> = {
  app: [
    ['ports?', 'what port does NAME use'],
    ['url, link, address, browser', 'what is the address of NAME'],
    [LOGS, 'logs of NAME'],
    ['backups?, backed up', 'is NAME backed up'],
    ['snapshots?', 'snapshots of NAME'],
    [
      'standbys?, volumes?, takes? over, fail ?over, replicated, protected, (?:keeps?|stores?|saves?) (?:any |its )?data',
      'where is the data of NAME',
    ],
    [AUTOMATIC, 'show the automatic updates of NAME'],
    ['be updated, be upgraded, newer, outdated, out of date', 'is NAME up to date'],
    ['stopped, paused, turned off, switched off', 'how long has NAME been stopped'],
    [
      'history, changed?, changes, deployments?, (?:go|roll) back, (?:older|earlier|previous) versions?',
      'history of NAME',
    ],
  ],
  node: [
    [
      'online, offline, reachable, unreachable, reached, last seen, was up, alive, dead, contact, answered, responded, heard',
      'is NAME dead',
    ],
    ['full, space, storage', 'disk space of NAME'],
    ['ip', 'address of NAME'],
    ['uptime, booted, rebooted, boot', 'uptime of NAME'],
    ['apps?, anything on, hosts, hosting', 'list the apps on NAME'],
    ['drain\\w*, maintenance', 'is NAME drained'],
    ['patch\\w*, updates, upgrades', 'pending updates on NAME'],
    ['vulnerab\\w+, scan\\w*', 'run a security scan on NAME'],
  ],
  other: [
    [LOGS, 'logs of NAME'],
    ['backups?, backed up', 'is NAME backed up'],
    ['deleted?, removed?, undelet\\w+, recover\\w*, trash, bin, versions?', 'versions of NAME'],
    ['stored, saved, kept, exists?, still (?:have|there)', 'where is NAME stored'],
  ],
  none: [
    ['(?:the|my|our|last|latest) backups?', 'list the backups'],
    ['drills?, restore tests?, restor\\w+ works?', 'did the restore test pass'],
    ['standbys?', 'list the volumes'],
    [AUTOMATIC, 'show the automatic updates'],
    ['vulnerabilit\\w+, security (?:issues|problems|findings|holes)', 'run a security scan'],
    ['rebooted, booted, uptimes?', 'uptime of all nodes'],
    ['events', 'what happened'],
    ['catalog, catalogue, recommend', 'search the catalogue'],
    ['trash, recycle bin, undelete, deleted files', 'which files were deleted'],
  ],
};
const ASKS_ABOUT_STATE =
  /^(?:is|are|was|were|has|does|did|what|which|who|where|when|any|anything|last|latest|show|list|tell me|how (?:close|far|many|much|long|often|old|recent)|(?:do|have) (?:i|we|updates|backups)|can the)\b/;
/**
 * Matches a second clause, a condition, a comparison or an exception, which a general question about the topic would
 * lose.
 */
const LIMITED = /[,\d]|\b(?:and|then|if|than|except|not|no|without|should|will|going|mean|password|key|cost)\b/;

/**
 * Returns the read-only plan of a general question about the sentence's topic, or undefined. `declared` must hold all
 * the names of this mesh.
 */
export function readByTopic(
  sentence: string,
  lexicon: Lexicon,
  declared: Declared,
  known: Known,
): PlanReading | undefined {
  const question = generalQuestion(utteranceOf(sentence, lexicon)?.words.map(({ text }) => text) ?? [], known);
  // An unknown word may be what the question is about.
  if (question === undefined || hasUnknownWord(sentence, lexicon, declared)) return undefined;
  const plan = readExactly(question, lexicon, declared);
  return plan.kind === 'graph' && !changesSomething(plan) ? { ...plan, sentence: question } : undefined;
}

/**
 * Returns the general question for the words' topic. Returns undefined unless they ask about exactly one topic and name
 * at most one thing.
 */
function generalQuestion(words: readonly string[], known: Known): string | undefined {
  const text = words.join(' ');
  const [name, ...others] = words.filter((word) => known.isName(word));
  if (!ASKS_ABOUT_STATE.test(text) || LIMITED.test(text) || others.length > 0) return undefined;
  const topics = TOPICS[subjectOf(name, known)].filter(([list]) => new RegExp(`\\b${anyOf(list)}\\b`).test(text));
  return topics.length === 1 ? topics[0]?.[1].replace('NAME', name ?? '') : undefined;
}

function subjectOf(name: string | undefined, known: Known): Subject {
  if (name === undefined) return 'none';
  if (known.isNode(name)) return 'node';
  return known.isRunning(name) ? 'app' : 'other';
}
