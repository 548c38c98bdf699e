/** Reads RIFF WAVE files of any common rate, depth and channel count, and writes 16 kHz mono. */
import { parsed, type Parsed, problem } from '#core/terminal/parsed.ts';
import { VOICE_LIMITS } from '../common/limits.ts';
import { resample, SAMPLE_RATE, toBytes } from './pcm.ts';

export interface AudioFormat {
  /** The WAVE format tag. */
  readonly encoding: number;
  readonly rate: number;
  readonly channels: number;
  readonly bits: number;
}

export const PCM = 1;
const FLOAT = 3;
const A_LAW = 6;
const MU_LAW = 7;
const EXTENSIBLE = 0xfffe;
/**
 * A declared data length of at least this many bytes means "unknown". Programs that write to a pipe declare about 2 or
 * 4 GiB, or zero.
 */
const UNKNOWN_LENGTH_MIN = 0x7fff_0000;

const SAMPLE_READERS: Readonly<Record<string, (data: Buffer, at: number) => number>> = {
  [`${PCM}/8`]: (data, at) => (data.readUInt8(at) - 128) / 128,
  [`${PCM}/16`]: (data, at) => data.readInt16LE(at) / 2 ** 15,
  [`${PCM}/24`]: (data, at) => data.readIntLE(at, 3) / 2 ** 23,
  [`${PCM}/32`]: (data, at) => data.readInt32LE(at) / 2 ** 31,
  [`${FLOAT}/32`]: (data, at) => data.readFloatLE(at),
  [`${FLOAT}/64`]: (data, at) => data.readDoubleLE(at),
  [`${A_LAW}/8`]: (data, at) => {
    const code = data.readUInt8(at) ^ 0x55;
    const exponent = (code >> 4) & 7;
    const mantissa = ((code & 15) << 4) + 8;
    return ((code & 0x80 ? 1 : -1) * (exponent === 0 ? mantissa : (mantissa + 256) << (exponent - 1))) / 2 ** 15;
  },
  [`${MU_LAW}/8`]: (data, at) => {
    const code = ~data.readUInt8(at);
    return ((code & 0x80 ? -1 : 1) * (((((code & 15) << 3) + 132) << ((code >> 4) & 7)) - 132)) / 2 ** 15;
  },
};

export function decodeWav(bytes: Uint8Array): Parsed<Int16Array> {
  const file = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
  const tag = (at: number): string => file.toString('latin1', at, at + 4);
  if (file.length === 0) return problem('it is empty');
  if (tag(0) !== 'RIFF' || (file.length >= 12 && tag(8) !== 'WAVE')) return problem('it is not a WAV file');
  let format: AudioFormat | undefined;
  for (let at = 12; at + 8 <= file.length;) {
    const length = file.readUInt32LE(at + 4);
    const body = file.subarray(at + 8, at + 8 + length);
    if (tag(at) === 'fmt ' && body.length >= 16) {
      const encoding = body.readUInt16LE(body.readUInt16LE(0) === EXTENSIBLE && body.length >= 26 ? 24 : 0);
      format = { encoding, channels: body.readUInt16LE(2), rate: body.readUInt32LE(4), bits: body.readUInt16LE(14) };
    } else if (tag(at) === 'data') {
      if (format === undefined) return problem('it does not state its format');
      if (length === 0 || length >= UNKNOWN_LENGTH_MIN) return decodeSamples(file.subarray(at + 8), format);
      return body.length < length
        ? problem(`it is truncated: ${body.length} of ${length} bytes of audio are there`)
        : decodeSamples(body, format);
    }
    at += 8 + length + (length % 2);
  }
  return problem('it is truncated: it ends before its audio begins');
}

export function decodeSamples(data: Buffer, { encoding, rate, channels, bits }: AudioFormat): Parsed<Int16Array> {
  const read = SAMPLE_READERS[`${encoding}/${bits}`];
  if (read === undefined) return problem(`its encoding (format ${encoding}, ${bits} bits) is not supported`);
  if (rate < 8_000 || rate > 384_000) return problem(`its rate of ${rate} Hz is outside 8000 to 384000`);
  if (channels < 1 || channels > 32) return problem(`it has ${channels} channels; 1 to 32 are supported`);
  const width = bits / 8;
  const frames = Math.floor(data.length / (width * channels));
  if (frames / rate > VOICE_LIMITS.fileSecondsMax)
    return problem(`it is longer than ${VOICE_LIMITS.fileSecondsMax} seconds`);
  // The loudest channel is used: a mix would cancel out where one channel is inverted.
  let loudest = new Float32Array(0);
  let energyMax = -1;
  for (let channel = 0; channel < channels; channel++) {
    const samples = new Float32Array(frames).map((_, frame) =>
      Math.max(-1, Math.min(1, read(data, (frame * channels + channel) * width) || 0)),
    );
    const energy = samples.reduce((sum, value) => sum + value * value, 0);
    if (energy > energyMax) {
      loudest = samples;
      energyMax = energy;
    }
  }
  return parsed(resample(loudest, rate));
}

export function encodeWav(samples: Int16Array): Buffer {
  const header = Buffer.alloc(44);
  header.write('RIFF', 0);
  header.writeUInt32LE(36 + samples.byteLength, 4);
  header.write('WAVEfmt ', 8);
  header.writeUInt32LE(16, 16);
  header.writeUInt16LE(PCM, 20);
  header.writeUInt16LE(1, 22);
  header.writeUInt32LE(SAMPLE_RATE, 24);
  header.writeUInt32LE(SAMPLE_RATE * 2, 28);
  header.writeUInt16LE(2, 32);
  header.writeUInt16LE(16, 34);
  header.write('data', 36);
  header.writeUInt32LE(samples.byteLength, 40);
  return Buffer.concat([header, toBytes(samples)]);
}
