import { expect, test } from 'vitest';
import { DEFAULT_SETTINGS } from '../common/settings.ts';
import { chooseTranscript } from './free-speech.ts';
import { INITIAL_STATE, step } from './machine.ts';
import { Phrasebook } from './phrasebook.ts';

const settings = { ...DEFAULT_SETTINGS, language: 'en', phrases: [{ phrase: 'wake up', meaning: 'reboot attic' }] };
const phrasebook = new Phrasebook(settings, ['attic', 'kitchen'], { templates: [], lists: {} });
const kindOf = async (said) =>
  said.startsWith('show') ? 'question' : said.startsWith('wake') ? 'unsupported' : 'other';
const choose = (text, free, doubted) =>
  chooseTranscript(
    { text, confidence: 0.7, free: { text: free, confidence: 1 } },
    { settings, phrasebook, doubted, kindOf },
  );

test('a freely decoded question replaces a worse match, and a freely decoded order never does', async () => {
  expect(await choose('attic memory', 'show the errors from today')).toEqual({
    text: 'show the errors from today',
    confidence: 0.9,
  });
  expect((await choose('attic memory', 'attic reboot')).text).toBe('attic memory');
});

test.each([
  ['attic', 'attic'],
  ['attic health', 'reboot attic'],
  ['reboot attic', 'attic health'],
])('asks before it answers what may be a misheard order: "%s" or "%s"', async (text, free) => {
  const heard = { type: 'heard', ...(await choose(text, free)) };
  const { effects } = step(INITIAL_STATE, heard, { settings, phrasebook });
  expect(effects).toMatchObject([{ type: 'say', reply: { kind: 'question' } }]);
});

test('an order that other words fit better counts only if it is said again', async () => {
  const first = await choose('shut down kitchen', 'shut the kitchen door');
  expect(first.confidence).toBe(0);
  expect((await choose('shut down kitchen', 'shut down kitten', first.doubted)).confidence).toBe(0.7);
  expect((await choose('reboot kitchen', 'review kitchen', first.doubted)).confidence).toBe(0);
});

test.each(["we can't reboot attic", 'who rebooted attic', 'no reboot attic'])(
  '"%s" rules an order out, also the second time',
  async (free) => {
    expect(await choose('reboot attic', free, JSON.stringify({ command: 'reboot', node: 'attic' }))).toEqual({
      text: 'reboot attic',
      confidence: 0,
    });
  },
);

test('a personal phrase may sound like anything', async () => {
  expect((await choose('wake up', 'we cup')).confidence).toBe(0.7);
});

test('asks before it answers a question that other words fit far better', async () => {
  const decoded = { text: 'load attic', confidence: 0.61, free: { text: 'with attic', confidence: 1 } };
  const heard = await chooseTranscript(decoded, { settings, phrasebook, kindOf: async () => 'other' });
  const { effects } = step(INITIAL_STATE, { type: 'heard', ...heard }, { settings, phrasebook });
  expect(effects).toMatchObject([{ type: 'say', reply: { kind: 'question' } }]);
});

test.each([
  ['reboot attic', 'repeat attic', 0.7],
  ['reboot the attic', 'reboot the audit', 0.7],
  ['reboot the attic', 'clean the attic', 0],
  ['reboot attic', 'reboot kitchen', 0],
  ['reboot attic', 'shut down attic', 0],
  ['reboot attic', 'avoid attic', 0],
  ['reboot all nodes', 'repeat all nodes', 0],
])('"%s" against the similar "%s" has the confidence %d', async (text, free, confidence) => {
  const decoded = { text, confidence: 0.7, free: { text: free, confidence: 0.95 } };
  const heard = await chooseTranscript(decoded, { settings, phrasebook, kindOf: async () => 'other' });
  expect(heard.confidence).toBe(confidence);
});

test.each([
  ['slow the errors', ['reboot attic', 'show the errors'], 'show the errors'],
  ['slow the errors', ['reboot attic'], 'attic memory'],
  ['reboot attic', ['show attic'], 'attic memory'],
])('only a question among the alternatives replaces "%s": %j', async (text, alternatives, expected) => {
  const decoded = { text: 'attic memory', confidence: 0.5, free: { text, confidence: 0.9, alternatives } };
  expect((await chooseTranscript(decoded, { settings, phrasebook, kindOf })).text).toBe(expected);
});

test('agreement of both decodings strengthens an order, but no command without a read-back', async () => {
  expect((await choose('reboot attic', 'reboot attic')).confidence).toBeCloseTo(0.8);
  expect((await choose('stop listening', 'stop listening')).confidence).toBe(0.7);
});

test('an order that voice cannot carry out is not taken for one that it can', async () => {
  const sentences = { templates: [{ template: 'status', changes: false }], lists: {}, phrasings: ['wake {node}'] };
  const dialogue = { settings, phrasebook: new Phrasebook(settings, ['attic'], sentences), kindOf };
  const decoded = { text: 'reboot attic', confidence: 0.7, free: { text: 'wake attic', confidence: 0.85 } };
  expect((await chooseTranscript(decoded, dialogue)).text).toBe('wake attic');
});

test('a clear short command does not give way to an odd question', async () => {
  const decoded = { text: 'disk space', confidence: 0.75, free: { text: 'show pools space', confidence: 0.95 } };
  expect((await chooseTranscript(decoded, { settings, phrasebook, kindOf })).text).toBe('disk space');
});

test.each([
  ['read the kitchen', ['reboot kitchen'], 0.8],
  ['read the kitchen', ['run the kitchen'], 0],
  ['never reboot kitchen', ['reboot kitchen'], 0],
  ['reboot attic', ['reboot kitchen'], 0],
])('an order against "%s", followed by %j, has the confidence %d', async (text, alternatives, confidence) => {
  const decoded = { text: 'reboot kitchen', confidence: 0.8, free: { text, confidence: 0.95, alternatives } };
  expect((await chooseTranscript(decoded, { settings, phrasebook, kindOf })).confidence).toBe(confidence);
});
