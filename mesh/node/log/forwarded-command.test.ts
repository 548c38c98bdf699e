import { describe, expect, test } from 'vitest';
import { encodeRmp } from '#core/msgpack/encode.ts';
import type { RmpInput } from '#core/msgpack/value.ts';
import { encodeAnswer, encodeForwarded, type GovernedCommand, readAnswer, readForwarded } from './forwarded-command.ts';

const options = { role: 'member', uses: 1, expiresInMs: 3_600_000, label: null } as const;
const aid = new Uint8Array(32).fill(7);
const asked = { incarnation: 1, number: 1, term: 1 };
const COMMANDS: readonly GovernedCommand[] = [
  { kind: 'invite', options },
  { kind: 'invite', options: { ...options, role: 'observer', uses: 1_000, label: 'the attic' } },
  { kind: 'revoke-invitation', tokenId: '57a6555e39536710' },
  { kind: 'approve', fingerprint: 'Q2HL-N25L-M3CC-YQEZ' },
  { kind: 'approve', fingerprint: 'Q2HL-N25L-M3CC-YQEZ', replaces: 'pi-shed' },
  { kind: 'deny', fingerprint: 'Q2HL-N25L-M3CC-YQEZ', reason: '' },
  { kind: 'submit', entry: Uint8Array.of(1, 2, 3) },
];

describe('C-37: a command on its way to the leader', () => {
  test.each(COMMANDS)('$kind arrives as it was sent', (command) => {
    const forwarded = { command, key: { aid, incarnation: 3, request: 7 }, term: 2 };
    expect(readForwarded(encodeForwarded(forwarded), aid)).toEqual(forwarded);
  });

  test.each<readonly [string, RmpInput]>([
    ['no map', ['deny', 'Q2HL']],
    ['no kind', { fingerprint: 'Q2HL' }],
    ['a command that is not governed', { kind: 'found', options: { name: 'other' } }],
    ['a leave for somebody else', { kind: 'leave', who: 'pi-shed' }],
    ['what is asked for by each node itself', { kind: 'forget', who: 'pi-shed' }],
    ['nothing named', { kind: 'revoke-invitation' }],
    ['something named by a number', { kind: 'revoke-invitation', tokenId: 7 }],
    ['a name that is too long', { kind: 'revoke-invitation', tokenId: 'x'.repeat(1_025) }],
    ['a request as text', { kind: 'submit', entry: 'x' }],
    ['a replacement of another type', { kind: 'approve', fingerprint: 'Q2HL', replaces: 7 }],
    ['an invitation without options', { kind: 'invite' }],
    ['an unknown role', { kind: 'invite', options: { ...options, role: 'owner' } }],
    ['no use at all', { kind: 'invite', options: { ...options, uses: 0 } }],
    ['half a use', { kind: 'invite', options: { ...options, uses: 0.5 } }],
    ['more uses than an invitation may have', { kind: 'invite', options: { ...options, uses: 1_001 } }],
    ['open for ten years', { kind: 'invite', options: { ...options, expiresInMs: 3_660 * 86_400_000 } }],
    ['open since yesterday', { kind: 'invite', options: { ...options, expiresInMs: -86_400_000 } }],
    ['a note of another type', { kind: 'invite', options: { ...options, label: 7 } }],
  ])('%s is no command', (_, value) => {
    expect(
      readForwarded(encodeRmp(Array.isArray(value) ? value : { ...(value as object), ...asked }), aid),
    ).toBeUndefined();
  });

  test.each(['incarnation', 'number', 'term'])('without its %s neither', (field) => {
    const fields = { kind: 'revoke-invitation', tokenId: '57a6', ...asked };
    expect(readForwarded(encodeRmp(fields), aid)).toBeDefined();
    expect(readForwarded(encodeRmp({ ...fields, [field]: -1 }), aid)).toBeUndefined();
  });

  test('bytes that are not RMP, or too many, are none either', () => {
    const bytes = encodeForwarded({
      command: { kind: 'revoke-invitation', tokenId: '57a6' },
      key: { aid, incarnation: 1, request: 1 },
      term: 1,
    });
    for (let length = 0; length < bytes.length; length += 1)
      expect(readForwarded(bytes.subarray(0, length), aid)).toBeUndefined();
    expect(readForwarded(Uint8Array.of(...bytes, 0xc0), aid)).toBeUndefined();
    expect(
      readForwarded(encodeRmp({ kind: 'revoke-invitation', tokenId: '57a6', z: 'x'.repeat(4_096), ...asked }), aid),
    ).toBeUndefined();
  });

  test('its answer is what the command would have answered at the leader', () => {
    const value = {
      token: 'rnj1.x',
      uses: 1,
      expiresAt: 1_700_000_000_000,
      label: null,
      usedBy: ['rn1a', 'rn1b'],
      hardware: { kind: 'otp' },
      open: true,
    };
    expect(readAnswer(encodeAnswer(value))).toEqual({ value });
    for (const nothing of [null, undefined]) expect(readAnswer(encodeAnswer(nothing))).toEqual({ value: null });
    expect(readAnswer(Uint8Array.of(0xc1))).toBeUndefined();
  });
});
