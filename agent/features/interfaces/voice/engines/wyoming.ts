/** A client of the Wyoming protocol, which Whisper and Piper servers speak: a JSON line, then optional JSON data and a binary payload. */
import * as z from 'zod';
import { systemClock } from '#agent/platform/time/clock.ts';
import { Fault } from '#core/errors/fault.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import { connectOutgoing } from '#core/node/outgoing.ts';
import { parseHostPort } from '#core/terminal/address.ts';
import { SAMPLE_RATE, toBytes } from '../audio/pcm.ts';
import { decodeSamples, PCM } from '../audio/wav.ts';
import { errors } from '../common/errors.ts';
import { VOICE_LIMITS } from '../common/limits.ts';
import type { Language } from '../common/settings.ts';

const DEFAULT_PORT = 10_300;
const CHUNK_BYTES = 4_096;
const RESPONSE_BYTES_MAX = 32 * 1024 * 1024;
const CONNECT_MS_MAX = 2_000;

const length = z.int().min(0).max(RESPONSE_BYTES_MAX).nullish();
const fields = z.record(z.string(), z.unknown());
const header = z.object({ type: z.string(), data: fields.nullish(), data_length: length, payload_length: length });
const audioFormat = z.object({ rate: z.int(), width: z.int(), channels: z.int() });

export interface WyomingEvent {
  readonly type: string;
  readonly data: Readonly<Record<string, unknown>>;
  readonly payload?: Uint8Array;
}

export function encodeEvent({ type, data, payload = new Uint8Array() }: WyomingEvent): Buffer {
  return Buffer.concat([Buffer.from(`${JSON.stringify({ type, data, payload_length: payload.length })}\n`), payload]);
}

export async function* decodeEvents(
  chunks: AsyncIterable<Uint8Array> | Iterable<Uint8Array>,
): AsyncGenerator<Required<WyomingEvent>> {
  let buffer = Buffer.alloc(0);
  let total = 0;
  for await (const chunk of chunks) {
    total += chunk.length;
    if (total > RESPONSE_BYTES_MAX) throw new Error(`it sent more than ${RESPONSE_BYTES_MAX} bytes`);
    buffer = Buffer.concat([buffer, chunk]);
    for (let dataAt = buffer.indexOf('\n') + 1; dataAt > 0; dataAt = buffer.indexOf('\n') + 1) {
      const {
        type,
        data,
        data_length: dataBytes,
        payload_length: payloadBytes,
      } = parseJson(header, buffer.subarray(0, dataAt));
      const payloadAt = dataAt + (dataBytes ?? 0);
      const end = payloadAt + (payloadBytes ?? 0);
      if (buffer.length < end) break;
      const more = payloadAt > dataAt ? parseJson(fields, buffer.subarray(dataAt, payloadAt)) : {};
      yield { type, data: { ...data, ...more }, payload: buffer.subarray(payloadAt, end) };
      buffer = buffer.subarray(end);
    }
  }
}

export async function transcribe(
  server: string,
  samples: Int16Array,
  language: Language,
  signal: AbortSignal,
): Promise<string> {
  const data = { rate: SAMPLE_RATE, width: 2, channels: 1 };
  const bytes = toBytes(samples);
  const chunks = Array.from({ length: Math.ceil(bytes.length / CHUNK_BYTES) }, (_, index) => ({
    type: 'audio-chunk',
    data,
    payload: bytes.subarray(index * CHUNK_BYTES, (index + 1) * CHUNK_BYTES),
  }));
  const request = [
    { type: 'transcribe', data: { language } },
    { type: 'audio-start', data },
    ...chunks,
    { type: 'audio-stop', data: {} },
  ];
  const text = (await exchange(server, request, 'transcript', signal)).at(-1)?.data['text'];
  if (typeof text !== 'string') throw failure(server, 'its transcript has no text');
  return text.trim().slice(0, 500);
}

/** Converts text to speech on a Wyoming server. It takes no rate, because the protocol has none. */
export async function synthesizeRemotely(server: string, text: string, signal: AbortSignal): Promise<Int16Array> {
  const chunks = (await exchange(server, [{ type: 'synthesize', data: { text } }], 'audio-stop', signal)).filter(
    ({ type }) => type === 'audio-chunk',
  );
  const format = audioFormat.safeParse(chunks[0]?.data).data;
  if (format === undefined) throw failure(server, 'it sent no audio');
  const audio = decodeSamples(Buffer.concat(chunks.map(({ payload }) => payload)), {
    ...format,
    encoding: PCM,
    bits: format.width * 8,
  });
  if (audio.kind === 'problem') throw failure(server, audio.problem);
  return audio.value;
}

async function exchange(
  server: string,
  request: readonly WyomingEvent[],
  lastType: string,
  signal: AbortSignal,
): Promise<Required<WyomingEvent>[]> {
  const address = parseHostPort(server);
  if (address.kind === 'problem') throw failure(server, address.problem);
  const late = new AbortController();
  const timer = systemClock.after(CONNECT_MS_MAX, () => late.abort());
  const socket = await connectOutgoing(
    address.value.host,
    address.value.port ?? DEFAULT_PORT,
    AbortSignal.any([signal, late.signal]),
  )
    .catch((error: unknown) =>
      Promise.reject(failure(server, late.signal.aborted ? 'it did not answer in time' : messageOf(error))),
    )
    .finally(() => clearTimeout(timer));
  socket.setTimeout(VOICE_LIMITS.engineMsMax, () => socket.destroy(new Error('it did not answer in time')));
  try {
    socket.write(Buffer.concat(request.map(encodeEvent)));
    const events: Required<WyomingEvent>[] = [];
    for await (const event of decodeEvents(socket)) {
      if (event.type === 'error') throw new Error(String(event.data['text']));
      events.push(event);
      if (event.type === lastType) return events;
    }
    throw new Error('it closed the connection without a result');
  } catch (error) {
    throw failure(server, messageOf(error));
  } finally {
    socket.destroy();
  }
}

function parseJson<Value>(schema: z.ZodType<Value>, bytes: Buffer): Value {
  try {
    return schema.parse(JSON.parse(bytes.toString()));
  } catch (error) {
    throw new Error('it does not speak the Wyoming protocol', { cause: error });
  }
}

function failure(server: string, why: string): Fault {
  return new Fault(errors.speechEngineFailed, `the Wyoming server at ${server} failed: ${why}`, {
    next: 'Start the server, or correct voice.sttServer and voice.ttsServer with `robonet config`.',
  });
}
