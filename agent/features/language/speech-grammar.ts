/** The sentences to offer to a speech recogniser: a small subset of what the parser accepts, because every added phrase costs accuracy. Pure. */
import { phrases } from '#agent/features/queries/declarations/question.ts';
import { BUILT_IN } from '#agent/features/plans/verbs.ts';
import type { SpeechGrammar } from './contract.ts';
import { type LoadedIntent, spokenForm } from './intents.ts';
import { type Lexicon, partsOf } from './lexicon.ts';
import { NUMBER_WORDS } from './tokenize.ts';

const QUESTIONS = [
  '[mesh] status',
  'is everything (okay|all right)',
  '(what is wrong|any problems) [with {node}]',
  '(how is|check) {node}',
  '[show [me] [the]|what is the|check [the]] {topic} [(of|on) ({node}|all nodes)]',
  '{node} ({topic}|okay|{state})',
  '[show] {topic} {node}',
  'how (hot|full|busy) is {node}',
  'how much (memory|disk space) is (free|left) [on {node}]',
  'how long has {node} been up',
  'is {node} ({state}|okay|online)',
  '(which|how many) nodes are [not] {state}',
  '(which|how many) nodes are (online|offline)',
  '(which node is the {superlative}|[show] [the] {superlative} node)',
  'which nodes are hotter than {tens} degrees',
  'which disks are more than {tens} percent full',
  '(which services [have] failed|failed services|any updates|pending updates) [on {node}]',
  'is {service} running [on {node}]',
  '[run a] security scan [on ({node}|all nodes)] [and report anomalies]',
];
const ORDERS = [
  '[please] (reboot|shut down) ({node}|all nodes [except {node}])',
  '[please] restart {service} on ({node}|all nodes)',
  '[please] (update [the packages on]|install updates on) ({node}|all nodes)',
  '{node} reboot',
];

const TENS = NUMBER_WORDS.slice(20, 28);

export function speechGrammar(lexicon: Lexicon, intents: readonly LoadedIntent[]): SpeechGrammar {
  const installed = lexicon.verbs.questions.filter((question) => !BUILT_IN.questions.includes(question)).map(({ name }) => spokenForm(name));
  const lists: Record<string, readonly string[]> = {
    node: lexicon.names.map((name) => partsOf(name).map(spokenNumber).join(' ')),
    topic: [
      ...phrases('status, health, temperature, memory, disk, disk space, load, uptime, processes, services, logs, open ports, address, hardware, latency'),
      ...installed,
    ],
    state: phrases('hot, busy, idle, full, low on memory, low on disk space'),
    superlative: phrases('hottest, coolest, busiest, fullest'),
    service: phrases('docker, apache, samba, plex, cron, cups'),
    tens: TENS.slice(2),
    number: [...NUMBER_WORDS.slice(1, 13), 'fifteen', ...TENS],
    duration: phrases('five minutes, ten minutes, thirty minutes, one hour, two hours, eight hours, one day'),
  };
  const declared = intents.flatMap(({ intent, isReadOnly, lists: loaded }, at) => {
    let isSpeakable = true;
    const template = (intent.phrases[0] ?? '').replaceAll(/\{(\w+)\}/g, (_, name: string) => {
      const slot = loaded[name] ?? intent.slots?.[name] ?? 'word';
      if (slot === 'word' || slot === 'text' || typeof slot === 'function' || slot.length === 0) isSpeakable = false;
      if (typeof slot !== 'object' || slot.length === 0) return `{${String(slot)}}`;
      lists[`${name}${String(at)}`] = slot.map(spokenForm);
      return `{${name}${String(at)}}`;
    });
    return isSpeakable ? [{ template, changes: !isReadOnly }] : [];
  });
  return {
    templates: [...QUESTIONS.map((template) => ({ template, changes: false })), ...ORDERS.map((template) => ({ template, changes: true })), ...declared],
    lists,
  };
}

function spokenNumber(part: string): string {
  const value = Number(part);
  if (!/^(0|[1-9]\d?)$/.test(part)) return part;
  return value < 20
    ? (NUMBER_WORDS[value] ?? part)
    : `${TENS[Math.floor(value / 10) - 2] ?? ''} ${value % 10 === 0 ? '' : (NUMBER_WORDS[value % 10] ?? '')}`.trim();
}
