import { generateKeyPairSync } from 'node:crypto';
import { expect, test } from 'vitest';
import { publicKeyOf, seal } from '#agent/lib/secrets/envelope.ts';
import { MASKED_MAX } from '#agent/lib/secrets/limits.ts';
import { Redactor } from '#agent/platform/config/redactor.ts';
import { Masks } from './masks.ts';

const { privateKey } = generateKeyPairSync('x25519');
const named = (key, text) => ({ key, value: seal(key, text, [{ aid: 'self', key: publicKeyOf(privateKey) }]) });

function newMasks() {
  let stored;
  const file = {
    readJson: () => ({ value: stored }),
    writeJson: (value) => {
      stored = value;
    },
  };
  const redactor = new Redactor();
  const platform = { state: { file: () => file }, members: { self: () => ({ aid: 'self' }) }, redactor };
  return { masks: new Masks(platform, () => privateKey), redactor };
}

test('a secret that is rotated without end leaves only its newest values masked, and every current one', () => {
  const { masks, redactor } = newMasks();
  const constant = named('constant', 'same as the first');
  masks.update([named('rotated', 'same as the first')]);
  for (let round = 0; round < MASKED_MAX + 5; round += 1) {
    masks.update([constant, named('rotated', `value ${round}.`)]);
    expect(redactor.mask('same as the first')).toBe('***');
  }
  expect(redactor.mask(`value 0. value 9. value ${MASKED_MAX + 4}.`)).toBe('value 0. *** ***');
});

test('a value beyond the limit is masked until its secret is deleted', () => {
  const { masks, redactor } = newMasks();
  const newer = Array.from({ length: MASKED_MAX }, (_, index) => named(`secret-${index}`, `value ${index}.`));
  masks.update([named('oldest', 'the oldest value'), ...newer]);
  expect(redactor.mask('the oldest value')).toBe('***');
  masks.update([...newer, named('newest', 'the newest value')]);
  expect(redactor.mask('the oldest value, value 0., the newest value')).toBe('the oldest value, ***, ***');
});
