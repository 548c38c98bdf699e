import { expect, test } from 'vitest';
import { inLocalTime } from './local-times.ts';

const text = 'It failed (416d412) at 2027-01-05 12:28:32Z.';
const shown = (response) => inLocalTime(response, () => 'today 12:28:32');

test('changes only the time of a message, and gives a time of today no preposition', () => {
  expect(shown({ blocks: [{ text }] })).toEqual({ blocks: [{ text: 'It failed (416d412) today 12:28:32.' }] });
});

test('leaves logs, code and the values of fields as they are', () => {
  const response = [
    { kind: 'text', text },
    { value: text, confirm: text },
    { text, code: true },
  ];
  expect(shown(response)).toEqual(response);
});
