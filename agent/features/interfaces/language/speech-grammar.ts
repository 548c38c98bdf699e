/** The sentences to offer to a speech recogniser: a small subset of what the parser accepts, because every added phrase costs accuracy. Pure. */
import { phrases } from '#agent/features/work/queries/public/question.ts';
import { BUILT_IN } from '#agent/features/work/workflows/public/plans/verbs.ts';
import type { SpeechGrammar } from './contract.ts';
import {
  type CompiledFrame,
  type CompiledSlot,
  FUNCTION_WORDS,
  isNameType,
  type Names,
  wordsOfFrame,
} from './frame-words.ts';
import { spokenForm } from './intents.ts';
import { type Lexicon, partsOf } from './lexicon.ts';
import { SENTENCE_LIMITS as LIMITS } from './limits.ts';
import { SPOKEN_ORDERS, SPOKEN_QUESTIONS } from './machine-vocabulary.ts';
import { PHRASINGS } from './spoken-phrasings.ts';
import type { Declared } from './vocabularies.ts';
import { labelOf, parseTemplate, type Template } from './template.ts';
import { NUMBER_WORDS } from './tokenize.ts';

const TENS = NUMBER_WORDS.slice(20, 28);

export function speechGrammar(lexicon: Lexicon, { frames, names, intents }: Omit<Declared, 'now'>): SpeechGrammar {
  const installed = lexicon.verbs.questions
    .filter((question) => !BUILT_IN.questions.includes(question))
    .map(({ name }) => spokenForm(name));
  const lists: Record<string, readonly string[]> = {
    node: lexicon.names.map((name) => partsOf(name).map(spokenNumber).join(' ')),
    topic: [
      ...phrases(
        'status, health, temperature, memory, disk, disk space, load, uptime, processes, services, logs, open ports, address, hardware, latency',
      ),
      ...installed,
    ],
    state: phrases('hot, busy, idle, full, low on memory, low on disk space'),
    superlative: phrases('hottest, coolest, busiest, fullest'),
    service: phrases('docker, apache, samba, plex, cron, cups'),
    tens: TENS.slice(2),
    number: [...NUMBER_WORDS.slice(1, 13), 'fifteen', ...TENS],
    range: phrases(
      'today, yesterday, last night, overnight, this morning, this week, recently, since yesterday, in the last hour, in the last two hours, in the last week',
    ),
    moment: phrases('ten minutes ago, one hour ago, two hours ago, yesterday'),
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
  const speakable = frames.filter(isSpeakable);
  const spoken = speakable.map((compiled) => spokenFrame(compiled, names, lists));
  const words = [
    ...FUNCTION_WORDS,
    ...speakable.flatMap(({ frame, verbs }) => (verbs.size > 0 ? [] : wordsOfFrame(frame))),
    ...lexicon.words('questions'),
  ];
  return {
    menu: [
      ...new Map(spoken.flatMap(({ item }) => (item === undefined ? [] : [[item.label, item] as const]))).values(),
    ],
    templates: [
      ...SPOKEN_QUESTIONS.map((template) => ({ template, changes: false })),
      ...SPOKEN_ORDERS.map((template) => ({ template, changes: true })),
      ...spoken.flatMap(({ templates }) => templates),
      ...declared,
    ],
    lists,
    phrasings: PHRASINGS,
    words: [...new Set(words)].filter((word) => /^([a-z]{2,20}|[ai])$/.test(word)),
  };
}

export function isSpeakable({ frame }: CompiledFrame): boolean {
  if (frame.restate !== undefined) return frame.isSpoken === true;
  return (frame.command === undefined || frame.call !== undefined) && frame.isUnspoken !== true;
}

/** Returns a frame's speech templates and menu item, and adds the word lists that its slots need to `lists`. */
function spokenFrame(
  { frame, slots, topic, verbs }: CompiledFrame,
  names: Names,
  lists: Record<string, readonly string[]>,
): {
  readonly templates: SpeechGrammar['templates'];
  readonly item: NonNullable<SpeechGrammar['menu']>[number] | undefined;
} {
  const listFor = ({ type, name, spoken }: CompiledSlot): string | undefined => {
    if (spoken !== undefined) {
      const list = `${topic}${name}`.replaceAll(/[^a-z0-9]/g, '');
      lists[list] = phrases(spoken);
      return list;
    }
    if (type === 'word' || type === 'text') return undefined;
    if (typeof type === 'string') return type === 'nodes' ? 'node' : type;
    const list = `${topic}${isNameType(type) ? (phrases(type.nouns)[0] ?? '') : name}`.replaceAll(/[^a-z0-9]/g, '');
    const entries = isNameType(type)
      ? (names.get(type) ?? []).map(spokenForm)
      : Object.values(type.choices).map((words) => phrases(words)[0] ?? '');
    lists[list] = entries.filter((entry) => /^[a-z0-9 ]{1,40}$/.test(entry)).slice(0, LIMITS.spokenNamesMax);
    return list;
  };
  const listNames = new Map(slots.map((slot) => [slot.name, listFor(slot)]));
  // Renders a template, or returns undefined if a required part cannot be spoken. The menu has one wording, and keeps
  // slots whose lists are empty.
  const write = (template: Template, isMenu: boolean): string | undefined => {
    const parts = template.map((part) => {
      if ('word' in part) return part.word;
      if ('slot' in part) {
        const list = listNames.get(part.slot);
        return list !== undefined && (isMenu || (lists[list]?.length ?? 0) > 0) ? `{${list}}` : undefined;
      }
      const all = part.choices.flatMap((choice) => write(choice, isMenu) ?? []);
      const said = all.filter((text) => text !== '');
      if (all.includes(''))
        return said.length === 0 || (isMenu && said[0]?.includes('{') !== true)
          ? ''
          : `[${(isMenu ? said.slice(0, 1) : said).join('|')}]`;
      return isMenu || said.length <= 1 ? said[0] : `(${said.join('|')})`;
    });
    return parts.includes(undefined) ? undefined : parts.filter(Boolean).join(' ');
  };
  const plain = write(parseTemplate(frame.examples[0]), true);
  return {
    templates: frame.examples
      .flatMap((example) => write(parseTemplate(example), false) ?? [])
      .map((template) => ({ template, changes: verbs.size > 0 })),
    item: plain === undefined ? undefined : { topic, label: labelOf(frame.examples[0]), template: plain },
  };
}

function spokenNumber(part: string): string {
  const value = Number(part);
  if (!/^(0|[1-9]\d?)$/.test(part)) return part;
  return value < 20
    ? (NUMBER_WORDS[value] ?? part)
    : `${TENS[Math.floor(value / 10) - 2] ?? ''} ${value % 10 === 0 ? '' : (NUMBER_WORDS[value % 10] ?? '')}`.trim();
}
