import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { RAW, silence, sox, withNoise } from '#test/kit/speech.ts';
import { denoise } from './denoise.ts';
import { EchoGuard } from './echo-guard.ts';
import { Endpointer, FRAME_SAMPLES, levelOf, utterancesOf } from './endpointer.ts';
import { concatenate, durationMs, toBytes } from './pcm.ts';
import { decodeWav, encodeWav } from './wav.ts';

const sine = (ms, level = 8_000) => silence(ms).map((_, at) => level * Math.sin((2 * Math.PI * 440 * at) / 16_000));
const difference = (a, b) => levelOf(a.map((value, at) => value - b[at]));
const original = sine(300);

test.each([
  '-r 8000 -b 8',
  '-r 8000 -e mu-law',
  '-r 8000 -e a-law',
  '-r 11025 -b 16',
  '-r 22050 -b 32',
  '-r 44100 -b 16 -c 2',
  '-r 48000 -b 24 -c 6',
  '-r 96000 -b 32 -e float',
  '-r 16000 -b 64 -e float',
])('decodes what sox writes with %s', (format) => {
  const { value } = decodeWav(sox([...RAW, '-', '-t', 'wav', ...format.split(' '), '-'], toBytes(original)));
  expect(durationMs(value)).toBeCloseTo(300, 0);
  expect(difference(value.subarray(200, -200), original.subarray(200, -200))).toBeLessThan(200);
});

test('an inverted second channel does not cancel the first', () => {
  const { value } = decodeWav(sox([...RAW, '-', '-t', 'wav', '-', 'remix', '1', '1i'], toBytes(original)));
  expect(levelOf(value)).toBeCloseTo(levelOf(original), -1);
});

test('frequencies above 8 kHz are removed, not folded back', () => {
  expect(
    levelOf(decodeWav(sox(['-n', '-r', '48000', '-b', '16', '-t', 'wav', '-', 'synth', '0.3', 'sine', '12000'])).value),
  ).toBeLessThan(300);
});

test('an unusable file gets its reason', () => {
  const file = encodeWav(original);
  const adpcm = sox([...RAW, '-', '-t', 'wav', '-e', 'ima-adpcm', '-'], toBytes(original));
  expect(
    [Buffer.alloc(0), Buffer.from('ID3 music'), file.subarray(0, 30), file.subarray(0, 1_044), adpcm].map(
      (bytes) => decodeWav(bytes).problem,
    ),
  ).toEqual([
    'it is empty',
    'it is not a WAV file',
    'it is truncated: it ends before its audio begins',
    'it is truncated: 1000 of 9600 bytes of audio are there',
    'its encoding (format 17, 4 bits) is not supported',
  ]);
});

test('any samples survive a round trip, and any cut is reported', async () => {
  const property = fc.property(fc.int16Array({ minLength: 1 }), fc.nat(), (samples, cut) => {
    const file = encodeWav(samples);
    expect(decodeWav(file).value).toEqual(samples);
    expect(decodeWav(file.subarray(0, cut % file.length)).kind).toBe('problem');
  });
  await fc.assert(property, { seed: 1 });
});

test('the pause length decides where an utterance ends, and pauses inside it are shortened', () => {
  const halting = withNoise([sine(400), sine(400), sine(400)], 1_200, 20, 'seed');
  expect(utterancesOf(halting, 1_000)).toHaveLength(3);
  const [whole, ...others] = utterancesOf(halting, 2_000);
  expect(others).toEqual([]);
  expect(durationMs(whole.samples)).toBeCloseTo(3 * 720, -2.5);
});

test('silence, steady noise and clicks are not speech; a very quiet voice is', () => {
  expect(utterancesOf(silence(2_000), 500)).toEqual([]);
  expect(utterancesOf(withNoise([sine(2_000)], 0, -20, 'seed'), 500)).toEqual([]);
  expect(utterancesOf(withNoise([sine(20), sine(20)], 600, 30, 'seed'), 500)).toEqual([]);
  expect(utterancesOf(withNoise([sine(400, 60)], 0, 30, 'seed'), 500)).toHaveLength(1);
});

test('speech beyond the limit is not kept', () => {
  expect(utterancesOf(withNoise(new Array(30).fill(sine(400)), 300, 30, 'seed'), 2_000)).toEqual([
    { kind: 'too-long' },
  ]);
});

test('denoising lowers the noise and keeps the signal', () => {
  const noisy = withNoise([sine(500)], 0, 10, 'seed');
  const clean = Int16Array.from(denoise(noisy));
  expect(levelOf(clean.subarray(1_000, 7_000))).toBeLessThan(levelOf(noisy.subarray(1_000, 7_000)) / 3);
  expect(difference(clean.subarray(9_000, 15_000), sine(500).subarray(1_000, 7_000))).toBeLessThan(600);
});

test('on a busy machine, late echo is not taken for speech, and a slow tone hides none', () => {
  const hidden = (guard) =>
    Array.from({ length: 200 }, () => guard.threshold(silence(20))).filter((threshold) => threshold !== undefined)
      .length * 20;
  const guard = new EchoGuard();
  guard.start(sine(2_000));
  guard.end('finished');
  expect(hidden(guard)).toBe(2_300);
  guard.start(sine(100), true);
  expect(hidden(guard)).toBe(400);
  guard.end('tone');
  expect(hidden(guard)).toBe(0);
});

test('once the echo is measured, a louder voice interrupts and the echo does not', () => {
  const guard = new EchoGuard();
  const endpointer = new Endpointer([10]);
  const hears = (samples) => {
    for (let at = 0; at < samples.length; at += FRAME_SAMPLES) {
      const frame = samples.subarray(at, at + FRAME_SAMPLES);
      endpointer.push(frame, 400, guard.threshold(frame));
    }
    return endpointer.isInUtterance;
  };
  guard.start(sine(400));
  expect(hears(sine(400, 3_000))).toBe(false);
  guard.end('finished');
  expect(hears(concatenate([sine(200, 3_000), silence(400)]))).toBe(false);
  guard.start(sine(400, 16_000));
  expect(hears(sine(200, 6_000))).toBe(false);
  expect(hears(sine(200, 10_000))).toBe(true);
});
