/** Runs speech engines on this node, and sends work to other nodes with failover. */
import type { Platform, Problem } from '#agent/platform/feature.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault, isFault } from '#core/errors/fault.ts';
import { fromBytes, SAMPLES_PER_MS, toBytes } from './audio/pcm.ts';
import { type Grammar, grammar as grammarSchema } from './common/grammar.ts';
import { validate } from '#agent/platform/codec/validate.ts';
import { hasPocketsphinx, hasProgram } from './engines/installed.ts';
import { localSkills, type Skill } from './engines/offer.ts';
import { recognize } from './engines/pocketsphinx.ts';
import { type Speech, synthesize } from './engines/synthesis.ts';
import { synthesizeRemotely, transcribe } from './engines/wyoming.ts';
import { errors } from './common/errors.ts';
import { VOICE_LIMITS } from './common/limits.ts';
import { nodesFor, noEngine } from './engines/routing.ts';
import { type Language, meshSettings } from './common/settings.ts';
import type { Transcript } from './common/transcript.ts';

const HEARTBEAT_MS = VOICE_LIMITS.nodeSilenceMsMax / 5;
const CHUNK_BYTES = 256 * 1024;
const GRAMMAR_BYTES_MAX = 256 * 1024;
const BODY_BYTES_MAX = GRAMMAR_BYTES_MAX + VOICE_LIMITS.speechMsMax * SAMPLES_PER_MS * 2;

type Chunks = AsyncIterable<Uint8Array> | Iterable<Uint8Array>;

export class SpeechRouter {
  readonly #platform: Platform;
  readonly #serverFaults = new Map<string, Fault>();
  #running = 0;

  constructor(platform: Platform) {
    this.#platform = platform;
  }

  async recognize(
    input: { language: Language },
    body: Chunks,
    signal: AbortSignal,
  ): Promise<Transcript & { node: string }> {
    // The body is buffered, so that the next node can take over.
    const upload = [await readBody(body)];
    return this.#route('speech-recognition', signal, async (node, idleTimeoutMs) => {
      const messages = this.#platform.streams.open(node.aid, 'voice.recognition', input, {
        signal,
        upload,
        idleTimeoutMs,
      });
      for await (const message of node.self ? this.serveRecognition(input, upload, signal) : messages)
        if (message !== null) return { ...message, node: node.name };
      throw new Fault(errors.speechEngineFailed, `${node.name} sent no transcript`);
    });
  }

  synthesize(speech: Speech, signal: AbortSignal): Promise<Buffer> {
    return this.#route('speech-synthesis', signal, async (node, idleTimeoutMs) => {
      const messages = this.#platform.streams.open(node.aid, 'voice.synthesis', speech, { signal, idleTimeoutMs });
      const chunks: Uint8Array[] = [];
      for await (const chunk of node.self ? this.serveSynthesis(speech, signal) : messages)
        if (chunk !== null) chunks.push(chunk);
      return Buffer.concat(chunks);
    });
  }

  async *serveRecognition(
    { language }: { language: Language },
    body: Chunks,
    signal: AbortSignal,
  ): AsyncGenerator<Transcript | null> {
    const { grammar, samples } = parseBody(await readBody(body));
    yield yield* this.#run(
      this.#platform.config.read(meshSettings).sttServer,
      async (server) => ({
        text: await transcribe(server, samples, language, signal),
        confidence: 1,
        prefixConfidence: 1,
      }),
      hasPocketsphinx()
        ? () => this.#track('speech recognition', recognize(samples, grammar, language, signal))
        : undefined,
    );
  }

  async *serveSynthesis(speech: Speech, signal: AbortSignal): AsyncGenerator<Uint8Array | null> {
    const { ttsServer, language } = this.#platform.config.read(meshSettings);
    const builtIn = hasProgram('espeak-ng')
      ? () => this.#track('speech synthesis', synthesize(speech, signal))
      : undefined;
    // A Wyoming server has one default voice and no speech rate.
    const needsBuiltIn = builtIn !== undefined && (speech.rate !== 100 || speech.language !== language);
    const bytes = toBytes(
      yield* this.#run(
        needsBuiltIn ? undefined : ttsServer,
        (server) => synthesizeRemotely(server, speech.text, signal),
        builtIn,
      ),
    );
    for (let at = 0; at < bytes.length; at += CHUNK_BYTES) yield bytes.subarray(at, at + CHUNK_BYTES);
  }

  problems(): Problem[] {
    const { sttServer, ttsServer } = this.#platform.config.read(meshSettings);
    return [...this.#serverFaults]
      .filter(([server]) => server === sttServer || server === ttsServer)
      .map(([, { message, next }]) => ({ code: 'VOICE_SERVER_FAILED', severity: 'warning', text: message, next }));
  }

  #track<Result>(name: string, work: Promise<Result>): Promise<Result> {
    return this.#platform.workloads.track({ kind: 'voice', name }, work);
  }

  async #route<Result>(
    skill: Skill,
    signal: AbortSignal,
    use: (node: { aid: string; name: string; self: boolean }, idleTimeoutMs: number) => Promise<Result>,
  ): Promise<Result> {
    const { members, log } = this.#platform;
    let failure: Fault | undefined;
    const nodes = nodesFor(skill, members.list(), localSkills(this.#platform));
    for (const node of nodes) {
      try {
        return await use(
          node,
          node === nodes.at(-1) ? VOICE_LIMITS.lastNodeSilenceMsMax : VOICE_LIMITS.nodeSilenceMsMax,
        );
      } catch (error) {
        if (signal.aborted || !isFault(error)) throw error;
        log('warning', `${skill} on ${node.name} failed: ${error.message}`);
        failure = error;
      }
    }
    throw failure ?? noEngine(skill, members.list());
  }

  /** Tries the Wyoming server, then the built-in engine. Yields heartbeats meanwhile, so that the caller can tell a slow node from a dead one. */
  async *#run<Result>(
    server: string | undefined,
    remote: (server: string) => Promise<Result>,
    builtIn?: () => Promise<Result>,
  ): AsyncGenerator<null, Result> {
    const { name } = this.#platform.members.self();
    if (this.#running >= VOICE_LIMITS.concurrentRunsMax)
      throw new Fault(errors.speechEngineFailed, `the speech engines of ${name} are busy`, { next: 'Try again.' });
    const attempt = async (): Promise<Result> => {
      if (server !== undefined) {
        try {
          const result = await remote(server);
          this.#serverFaults.delete(server);
          return result;
        } catch (error) {
          if (isFault(error, ERROR_CODE.speechEngineFailed)) this.#serverFaults.set(server, error);
          if (builtIn === undefined || !isFault(error)) throw error;
        }
      }
      if (builtIn === undefined) throw new Fault(errors.noSpeechEngine, `${name} has no speech engine`);
      return builtIn();
    };
    this.#running += 1;
    const work = attempt().finally(() => {
      this.#running -= 1;
    });
    const settled = Promise.allSettled([work]);
    while ((await Promise.race([settled, systemClock.sleep(HEARTBEAT_MS, { ref: false }).then(() => null)])) === null)
      yield null;
    return work;
  }
}

async function readBody(body: Chunks): Promise<Buffer> {
  let bytes = Buffer.alloc(0);
  for await (const chunk of body) {
    bytes = Buffer.concat([bytes, chunk]);
    if (bytes.length > BODY_BYTES_MAX)
      throw new Fault(errors.audioFileUnusable, `the grammar and the audio exceed ${BODY_BYTES_MAX} bytes`);
  }
  return bytes;
}

function parseBody(body: Buffer): { grammar: Grammar; samples: Int16Array } {
  const audioAt = body.indexOf('\n') + 1;
  let grammar: unknown;
  try {
    grammar = JSON.parse(body.toString('utf8', 0, audioAt));
  } catch (error) {
    throw new Fault(errors.audioFileUnusable, 'the body does not begin with a grammar', {
      cause: error,
      next: 'Send the grammar as one line of JSON first.',
    });
  }
  return { grammar: validate(grammarSchema, grammar), samples: fromBytes(body.subarray(audioAt)) };
}
