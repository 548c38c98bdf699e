import { describe, expect, it } from 'vitest';
import { aidText } from '#mesh/hcth/identity-text.ts';
import { healReport, type Witness } from './heal-report.ts';
import { decodeSplitAccount, encodeSplitAccount, type SplitAccount, withAction } from './split-account.ts';
import { SWARM_LIMITS as LIMITS } from '#mesh/node/state/limits.ts';

const NO_DEEDS: SplitAccount['decided'] = { count: 0, newest: [] };

const NAMES = ['one', 'two', 'three', 'four', 'five'];
const ids = NAMES.map((_, index) => aidText(new Uint8Array(32).fill(index + 1)));
const left = ids.slice(0, 3);
const right = ids.slice(3);
const token = { what: 'token', at: 5_000, index: 7 };

function account(of: readonly string[], apart: readonly string[], more: Partial<SplitAccount> = {}): SplitAccount {
  const reached = of.length;
  const [leader = null] = of;
  return {
    from: 1_000,
    until: 61_000,
    together: of,
    apart,
    term: 4,
    leader,
    voters: { reached, all: 5, quorum: 3 },
    decided: NO_DEEDS,
    refused: NO_DEEDS,
    dropped: NO_DEEDS,
    ...more,
  };
}

const witness = (index: number, told: SplitAccount | null): Witness => ({
  aid: ids[index]!,
  name: NAMES[index]!,
  account: told,
});

describe('what is told after a split', () => {
  it('M-22: names both sides, what each decided and refused, and what was dropped, wherever it is asked for', () => {
    const decided = withAction(NO_DEEDS, token);
    // The leader of the two wrote it, and the other one had got it from there.
    const dropped = withAction(NO_DEEDS, { ...token, at: 2_000 });
    const accounts = [
      ...[0, 1, 2].map((index) => witness(index, account(left, right, { decided, term: 5 }))),
      witness(
        3,
        account(right, left, {
          leader: null,
          refused: withAction(NO_DEEDS, { what: 'invite', at: 9_000, index: null }),
          dropped,
        }),
      ),
      witness(4, account(right, left, { leader: null, dropped })),
    ];
    for (const self of accounts) {
      const report = healReport(
        { ...self, account: self.account! },
        accounts.filter((other) => other !== self),
      );
      expect(report.silent).toEqual([]);
      const [majority, minority] = report.sides.toSorted((a, b) => b.members.length - a.members.length);
      expect(majority).toMatchObject({
        members: ['one', 'two', 'three'],
        leader: 'one',
        term: 5,
        decided: [token],
        refused: [],
        dropped: [],
      });
      expect(minority).toMatchObject({
        members: ['four', 'five'],
        voters: { reached: 2, quorum: 3 },
        decided: [],
        refused: [{ what: 'invite', node: 'four' }],
        dropped: [{ what: 'token', index: 7, at: 2_000 }],
      });
    }
  });

  it('names who told nothing, and does not take another split for this one', () => {
    const other = account([ids[1]!], [ids[2]!]);
    const report = healReport({ ...witness(0, null), account: account(left, right) }, [
      witness(1, other),
      witness(2, null),
      witness(3, account(right, left)),
    ]);
    expect(report.silent).toEqual(['two', 'three']);
    expect(report.sides.map(({ members }) => members.length)).toEqual([3, 2]);
  });

  it('an account survives disk and wire, and is bounded; what is none is refused', () => {
    let refused = NO_DEEDS;
    for (let index = 0; index < 100; index += 1)
      refused = withAction(refused, { what: 'invite', at: index, index: null });
    const full = account(left, right, { refused, decided: refused, dropped: refused });
    const bytes = encodeSplitAccount(full);
    expect(decodeSplitAccount(bytes)).toEqual(full);
    expect(full.refused).toMatchObject({ count: 100 });
    expect(full.refused.newest).toHaveLength(LIMITS.deedsMax);
    for (let length = 0; length < bytes.length; length += 7)
      expect(decodeSplitAccount(bytes.subarray(0, length))).toBeUndefined();
  });
});
