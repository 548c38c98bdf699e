import { expect, test } from 'vitest';
import { DAY } from '#core/time/time.ts';
import { correctionOf } from './correction.ts';
import { source } from './schemas.ts';

const stepOf = (own, ...others) => {
  const witnesses = others.map(([from, offsetMs]) => ({ source: from, offsetMs, isVoter: false }));
  return correctionOf({ own, witnesses, peers: others.length });
};

test.each([
  ['none', 'mesh 3', 3],
  ['none', 'server 400', 400],
  ['none', 'mesh 400', undefined],
  ['none', 'jumped 3', undefined],
  ['none', 'server -3', undefined],
  ['battery', 'none 3', undefined],
  ['mesh', 'server 3', undefined],
  ['none', 'mesh 3, mesh 900', 3],
  ['none', 'mesh 3, mesh 3, none 0', 3],
  ['mesh', 'mesh 3, mesh 3, mesh 0, mesh 0', 0],
  ['mesh', 'jumped 3, jumped 3', undefined],
  ['mesh', 'mesh -3, mesh -3', undefined],
  ['mesh', 'admin -3, server -3', -3],
  ['jumped', 'mesh -3, mesh -900', -3],
])('a clock set by %s, beside [%s] days, moves by %s', (own, others, days) => {
  const witnesses = others.split(', ').map((each) => [each.split(' ')[0], Number(each.split(' ')[1]) * DAY]);
  expect(stepOf(own, ...witnesses)).toBe(days && days * DAY);
});

test('one wrong node does not move two that agree, whatever it claims', () => {
  for (const own of source.options)
    for (const right of source.options)
      for (const wrong of source.options)
        for (const offsetMs of [-1 * DAY, -9_000, 9_000, DAY])
          expect(stepOf(own, [right, 0], [wrong, offsetMs])).toBe(0);
});

test('drift is corrected in small steps', () => {
  expect(stepOf('mesh', ['mesh', 4_000])).toBe(250);
  expect(stepOf('mesh', ['mesh', -4_000])).toBe(0);
  expect(stepOf('mesh', ['server', -4_000])).toBe(-250);
});
