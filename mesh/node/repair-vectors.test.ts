import { expect, test } from 'vitest';
import { fromHex, hex } from '#core/bytes/bytes.ts';
import { encodeRepair, openRepair } from '#mesh/admission/repair-record.ts';
import { decodeStanding, encodeStanding } from '#mesh/consensus/repair/standing.ts';
import { crypto } from '#test/kit/identities.ts';
import vectors from '#test/vectors/consensus/repair.json' with { type: 'json' };

test.each(vectors.standings.accepted)(
  'C-57: a standing has its frozen bytes: $name',
  ({ bytes, asks, isLed, commit, end, repair }) => {
    const mark = repair === null ? null : { digest: fromHex(repair.digest)!, heir: fromHex(repair.heir)! };
    const standing = { kind: 'standing', asks, isLed, commit, end, repair: mark } as const;
    expect(decodeStanding(fromHex(bytes)!)).toEqual(standing);
    expect(hex(encodeStanding(standing))).toBe(bytes);
  },
);

test.each(vectors.standings.refused)('C-57: no standing: $name', ({ bytes }) => {
  expect(decodeStanding(fromHex(bytes)!)).toBeUndefined();
});

test.each(vectors.records.accepted)(
  'C-54: a repair has its frozen bytes: $name',
  ({ bytes, heir, membership, voters, lost, reason }) => {
    const read = openRepair(crypto, fromHex(bytes)!)!;
    expect([hex(read.heir.aid), hex(read.membership), read.voters.map(hex), read.lost.map(hex), read.reason]).toEqual([
      heir,
      membership,
      voters,
      lost,
      reason,
    ]);
    expect(hex(encodeRepair(read))).toBe(bytes);
  },
);

test.each(vectors.records.refused)('C-54: no repair: $name', ({ bytes }) => {
  expect(openRepair(crypto, fromHex(bytes)!)).toBeUndefined();
});
