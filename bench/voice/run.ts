/** Speech recognition on a mesh of four in-process agents, beside pocketsphinx alone with the same grammar. */
import { execFileSync } from 'node:child_process';
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { cpus, loadavg } from 'node:os';
import { join } from 'node:path';
import { utterancesOf } from '#agent/features/interfaces/voice/audio/endpointer.ts';
import { fromBytes } from '#agent/features/interfaces/voice/audio/pcm.ts';
import { encodeWav } from '#agent/features/interfaces/voice/audio/wav.ts';
import { sentenceOf } from '#agent/features/interfaces/voice/client/resolve.ts';
import { loadSurroundings, type Surroundings } from '#agent/features/interfaces/voice/client/session.ts';
import { recognizeSpeech } from '#agent/features/interfaces/voice/client/speech-client.ts';
import { type Grammar, toJsgf, wordsOf } from '#agent/features/interfaces/voice/common/grammar.ts';
import type { Transcript } from '#agent/features/interfaces/voice/common/transcript.ts';
import { WORDS } from '#agent/features/interfaces/voice/dialogue/command-table.ts';
import {
  chooseTranscript,
  kindOfPlan,
  type SentenceKind,
} from '#agent/features/interfaces/voice/dialogue/free-speech.ts';
import { CONFIDENCE_LIMITS, INITIAL_STATE, step } from '#agent/features/interfaces/voice/dialogue/machine.ts';
import { MODEL_FOLDER } from '#agent/features/interfaces/voice/engines/installed.ts';
import { dictionaryOf } from '#agent/features/interfaces/voice/engines/pronunciation.ts';
import { median } from '#bench/statistics.ts';
import type { SuiteOptions, SuiteResult } from '#bench/suite.ts';
import { startAgents, type TestAgent } from '#test/kit/agents.ts';
import { type Manner, RAW, sox, speak, withNoise } from '#test/kit/speech.ts';
import { type Corpus, SCORED, TUNING, VOICES } from './corpus.ts';

const PROMPTS = '/usr/share/asterisk/sounds/en_US_f_Allison';
const MUSIC = '/usr/share/asterisk/moh';
const CONDITIONS: Readonly<Record<string, Manner>> = {
  '20 dB': { snr: 20 },
  'half speed': { speed: 0.5 },
  '1.2 s between words': { gapMs: 1_200 },
};
const LIMITS = CONFIDENCE_LIMITS.normal;
const signal = new AbortController().signal;

interface Setting {
  readonly agent: TestAgent;
  readonly folder: string;
  readonly corpus: Corpus;
  readonly surroundings: Surroundings;
  readonly say: SuiteOptions['say'];
}

type Row = readonly [measure: string, robonet: string, peer: string];

const share = (results: readonly boolean[]): string => `${results.filter(Boolean).length} of ${results.length}`;
const voiceAt = (index: number): string => VOICES[index % VOICES.length] ?? '';

/** Measures the accuracy of speech recognition. `--brief` runs the tuning clips instead of the scored clips. */
export function runAccuracy(options: SuiteOptions): Promise<SuiteResult> {
  const { brief } = options;
  return measure(options, async (setting) => {
    const rows: Row[] = [];
    for (const [index, [name, manner]] of Object.entries(CONDITIONS).entries())
      rows.push(await commands(setting, name, manner, index, brief ? 1 : 2));
    return [
      ...rows,
      await humanChallenges(setting),
      ...(await unrelatedSpeech(setting, brief)),
      await wakePhrase(setting, brief),
    ];
  });
}

export function runLatency(options: SuiteOptions): Promise<SuiteResult> {
  return measure(options, async (setting) => [await latency(setting)]);
}

async function measure(
  { brief, say }: SuiteOptions,
  rowsOf: (setting: Setting) => Promise<readonly Row[]>,
): Promise<SuiteResult> {
  const corpus = brief ? TUNING : SCORED;
  const mesh = await startAgents(corpus.nodes);
  try {
    const [agent] = mesh.agents;
    if (agent === undefined) throw new Error('the corpus names no node');
    const rows = await rowsOf({
      agent,
      folder: mesh.folder,
      corpus,
      say,
      surroundings: await loadSurroundings(agent.client, 'bench', signal),
    });
    const table = [['Measure', 'roboNet', 'pocketsphinx alone'], ['---', '---', '---'], ...rows]
      .map((row) => `| ${row.join(' | ')} |\n`)
      .join('');
    return { figures: rows, table };
  } finally {
    await mesh.stop();
  }
}

/**
 * Scores the spoken commands under one condition. A command is right if it is acted on at once, without a question, and
 * has the plan of the typed request.
 */
async function commands(setting: Setting, name: string, manner: Manner, offset: number, voices: number): Promise<Row> {
  const ours: boolean[] = [];
  const theirs: boolean[] = [];
  let wrong = 0;
  for (let round = 0; round < voices; round++)
    for (const [index, [spoken, typed]] of setting.corpus.commands.entries()) {
      const voice = voiceAt(index + offset + 3 * round);
      const samples = speak(spoken, { ...manner, voice });
      const expected = await meaningOf(setting, { text: typed, confidence: 1 });
      const grammar = setting.surroundings.phrasebook.directGrammar();
      const heard = await hear(setting, samples, grammar);
      const meaning = await meaningOf(setting, heard);
      ours.push(meaning !== undefined && meaning === expected);
      if (meaning !== undefined && meaning !== expected) wrong += 1;
      if (ours.at(-1) === false)
        setting.say(`${name}, ${voice}: "${spoken}" was heard as "${heard.text}" (${heard.confidence})`);
      if (round === 0)
        theirs.push(
          (await meaningOf(setting, { text: await peer(setting, samples, grammar), confidence: 1 })) === expected,
        );
    }
  return [`Commands right, ${name}`, `${share(ours)} (${wrong} misheard)`, share(theirs)];
}

async function humanChallenges(setting: Setting): Promise<Row> {
  const { challenge } = WORDS.en;
  const grammar = setting.surroundings.phrasebook.challengeGrammar();
  const ours: boolean[] = [];
  const theirs: boolean[] = [];
  for (const [index, first] of challenge.entries()) {
    const words = [first, challenge[(index + 4) % challenge.length] ?? ''];
    const samples = withNoise(
      words.map((word) => recording(`phonetic/${word.charAt(0)}_p.g722`)),
      300,
      20,
      first,
    );
    const { text, confidence } = await hear(setting, samples, grammar);
    ours.push(text === words.join(' ') && confidence >= LIMITS.doubtful);
    if (ours.at(-1) === false) setting.say(`human: "${words.join(' ')}" was heard as "${text}" (${confidence})`);
    theirs.push((await peer(setting, samples, grammar)) === words.join(' '));
  }
  return ['Challenges accepted, human speaker, 20 dB', share(ours), share(theirs)];
}

/**
 * Counts how often unrelated speech and music are taken as a request. Each clip is tried as if the talk key had been
 * pressed, and as background sound.
 */
async function unrelatedSpeech(setting: Setting, isTuning: boolean): Promise<Row[]> {
  const { phrasebook, settings } = setting.surroundings;
  const prompts = readdirSync(PROMPTS).filter((file) => file.endsWith('.g722'));
  const clips = [
    ...setting.corpus.unrelated.map((text, index) => ({ name: text, samples: speak(text, { voice: voiceAt(index) }) })),
    ...prompts
      .filter((_, index) => (isTuning ? index % 18 === 1 : index % 6 === 0))
      .map((name) => ({ name, samples: withNoise([recording(name)], 0, 30, name) })),
    ...readdirSync(MUSIC).map((name) => ({
      name,
      samples: withNoise(
        [fromBytes(sox([join(MUSIC, name), ...RAW, '-', 'trim', isTuning ? '20' : '40', '6']))],
        0,
        30,
        name,
      ),
    })),
  ];
  const changes: boolean[] = [];
  const accepted: boolean[] = [];
  const wakes: boolean[] = [];
  for (const { name, samples } of clips) {
    const heard = await hear(setting, samples, phrasebook.directGrammar());
    const { effects } = step(
      INITIAL_STATE,
      { type: 'heard', ...heard },
      { settings, phrasebook, isGuest: false, usesSwitch: false },
    );
    changes.push(effects.some(({ type }) => type === 'adjust' || type === 'mute' || type === 'apply'));
    accepted.push(effects.some(({ type }) => type !== 'say'));
    const overheard = await hear(setting, samples, phrasebook.wakeGrammar());
    wakes.push(overheard.prefixConfidence >= LIMITS.wake);
    if (accepted.at(-1) === true || overheard.prefixConfidence > LIMITS.unclear)
      setting.say(
        `unrelated: "${name}" was heard as "${heard.text}" (${heard.confidence}); wake phrase ${overheard.prefixConfidence}`,
      );
  }
  const minutes = (clips.reduce((sum, { samples }) => sum + samples.length, 0) / 16_000 / 60).toFixed(1);
  return [
    ['Unrelated clips that changed state', share(changes), '-'],
    ['Unrelated clips taken as a request after push-to-talk', share(accepted), '-'],
    [`False wakes in ${minutes} minutes of talk and music`, share(wakes), '-'],
  ];
}

async function wakePhrase(setting: Setting, isTuning: boolean): Promise<Row> {
  const results: boolean[] = [];
  for (let index = 0; index < (isTuning ? 12 : 20); index++) {
    const text = `${WORDS.en.wake}, ${index % 5 === 0 ? '' : setting.corpus.commands[index]?.[0]}`;
    const samples = speak(text, {
      voice: voiceAt(index),
      speed: [1, 0.8, 1.1, 0.9][Math.floor(index / 6) + Number(isTuning)] ?? 1,
    });
    const heard = await hear(setting, samples, setting.surroundings.phrasebook.wakeGrammar());
    results.push(heard.prefixConfidence >= LIMITS.wake);
    if (isTuning || results.at(-1) === false)
      setting.say(`wake, ${voiceAt(index)}: "${heard.text}" (${heard.prefixConfidence})`);
  }
  return ['Wake phrase heard, clean', share(results), '-'];
}

/** Measures the time from a complete recording to the finished audio of the answer. */
async function latency({ agent, folder, corpus }: Setting): Promise<Row> {
  const input = join(folder, 'in.wav');
  const out = join(folder, 'out.wav');
  const times: number[] = [];
  for (const [spoken] of corpus.commands.slice(0, 12)) {
    writeFileSync(input, encodeWav(speak(spoken, { voice: 'flite:rms' })));
    const startedAt = performance.now();
    await agent.robonet(['voice', 'ask', input, '--out', out]);
    times.push(Math.round(performance.now() - startedAt));
  }
  const load = `load ${loadavg()[0]?.toFixed(1)} on ${cpus().length} cores`;
  return [
    `End of speech to spoken answer, ${times.length} questions, ${load}`,
    `median ${median(times)} ms, slowest ${Math.max(...times)} ms`,
    '-',
  ];
}

async function hear({ agent, surroundings }: Setting, samples: Int16Array, grammar: Grammar): Promise<Transcript> {
  const [utterance] = utterancesOf(samples, surroundings.settings.pauseMs);
  return utterance?.kind === 'speech'
    ? recognizeSpeech(agent.client, utterance.samples, grammar, 'en', signal)
    : { text: '', confidence: 0, prefixConfidence: 0 };
}

/**
 * Returns the plan id or the command that the dialogue acts on for a transcript. Undefined if it asks a question or
 * refuses instead.
 */
async function meaningOf(
  { agent, surroundings }: Setting,
  decoded: Omit<Transcript, 'prefixConfidence'>,
): Promise<string | undefined> {
  const { settings, phrasebook } = surroundings;
  const kindOf = async (sentence: string): Promise<SentenceKind> => {
    const plan = await agent.client.call('language.plan', { sentence });
    return kindOfPlan(plan);
  };
  const { text, confidence } = await chooseTranscript(decoded, { phrasebook, settings, kindOf });
  const heard = { type: 'heard', text: phrasebook.afterWakePhrase(text) || text, confidence } as const;
  const [effect] = step(INITIAL_STATE, heard, { settings, phrasebook, isGuest: false, usesSwitch: false }).effects;
  if (effect?.type === 'say') return effect.reply.kind === 'answer' ? JSON.stringify(effect.reply) : undefined;
  if (effect?.type !== 'resolve') return effect?.type;
  const sentence = sentenceOf(effect.request);
  if (sentence === undefined) return effect.request.command;
  const plan = await agent.client.call('language.plan', { sentence });
  return plan.kind === 'plan' ? plan.id : undefined;
}

/**
 * Transcribes a whole clip with pocketsphinx alone, at its default settings, for comparison. It never rejects a clip.
 */
async function peer({ folder }: Setting, samples: Int16Array, grammar: Grammar): Promise<string> {
  writeFileSync(join(folder, 'clip.wav'), encodeWav(samples));
  writeFileSync(join(folder, 'grammar'), toJsgf(grammar));
  writeFileSync(join(folder, 'words'), await dictionaryOf(wordsOf(grammar), 'en', signal));
  writeFileSync(join(folder, 'list'), 'clip\n');
  const args = `-hmm ${MODEL_FOLDER}/en-us -dict words -jsgf grammar -adcin yes -adchdr 44 -cepdir . -cepext .wav -ctl list -hyp result -logfn /dev/null`;
  execFileSync('pocketsphinx_batch', args.split(' '), { cwd: folder });
  return readFileSync(join(folder, 'result'), 'utf8').replace(/\(.*/s, '').trim();
}

function recording(name: string): Int16Array {
  return fromBytes(
    execFileSync('ffmpeg', ['-v', 'error', '-f', 'g722', '-i', join(PROMPTS, name), '-f', 's16le', '-'], {
      maxBuffer: 1 << 28,
    }),
  );
}
