import { describe, expect, it } from 'vitest';
import { choose, chooseSet, missesOf } from './choose.ts';
import { ROUTING_LIMITS } from './limits.ts';
import type { NodeFacts } from './node-facts.ts';
import { parseTerms, type Term } from './terms.ts';

const pi: NodeFacts = {
  aid: 'rn1pi',
  name: 'pi',
  self: false,
  online: true,
  arch: 'arm64',
  cores: 4,
  memoryBytes: 4 * 2 ** 30,
  diskFreeBytes: 8 * 2 ** 30,
  gpu: false,
  skills: ['code-execution', 'room=attic'],
  trust: 0.7,
  trusted: true,
  troubles: [],
  busyPercent: null,
};
const like = (name: string, difference: Partial<NodeFacts> = {}): NodeFacts => ({
  ...pi,
  aid: `rn1${name}`,
  name,
  ...difference,
});

function terms(text: string): readonly Term[] {
  const read = parseTerms(text);
  if (read.kind === 'problem') throw new Error(read.problem);
  return read.value;
}

const best = (nodes: readonly NodeFacts[], needs = '', preferences = '', seed = 'x') =>
  choose(nodes, { needs: terms(needs), preferences: terms(preferences), seed });

describe('choosing a node', () => {
  it('takes whoever has all that is needed (K-1)', () => {
    const big = like('big', { cores: 16, memoryBytes: 64 * 2 ** 30, arch: 'x64', skills: ['ai-inference'], gpu: true });
    const nodes = [pi, big, like('other')];
    expect(best(nodes, 'cores=8').ranked.map(({ node }) => node.name)).toEqual(['big']);
    expect(best(nodes, 'ai-inference gpu arch=x64 memory=32G').ranked[0]?.node.name).toBe('big');
    expect(best(nodes, 'room=attic').fitting).toBe(2);
    expect(best(nodes, 'room=attic,cores=16').fitting).toBe(0);
  });

  it('says what each node lacks where none fits, the nearest first (K-2)', () => {
    const weak = like('weak', { trust: 0.4199, cores: 1 });
    const { misses, ranked } = best(
      [weak, pi, like('off', { online: false, cores: 1, trust: 0 })],
      'cores=2,trust=0.71',
    );
    expect(ranked).toEqual([]);
    expect(misses.map(({ node, misses: all }) => [node.name, ...all])).toEqual([
      ['pi', 'trust 0.70 < 0.71'],
      ['weak', 'cores 1 < 2', 'trust 0.41 < 0.71'],
      ['off', 'offline', 'cores 1 < 2', 'trust 0.00 < 0.71'],
    ]);
  });

  it('gives no work to who is not trusted with it, unless the request says how much trust it wants (K-3)', () => {
    const newcomer = like('newcomer', { trust: 0.01, trusted: false });
    expect(best([newcomer]).ranked).toEqual([]);
    expect(missesOf(newcomer, [])).toEqual(['trust 0.01 is not enough for work yet']);
    expect(best([newcomer], 'trust=0').ranked[0]?.node.name).toBe('newcomer');
  });

  it.each([
    ['matches the preference', { skills: ['ssd'] }, {}],
    ['healthy', {}, { troubles: [{ kind: 'hot', critical: false }] }],
    ['less busy', { busyPercent: 10 }, { busyPercent: 90 }],
    ['trusted more', { trust: 0.95 }, {}],
    ['more processors and memory', { cores: 8 }, {}],
    ['it is the local node', { self: true }, {}],
  ])('names the deciding factor: %s (K-4)', (deciding, good, bad) => {
    const choice = best([like('bad', bad), like('good', good)], '', 'ssd');
    expect([choice.ranked[0]?.node.name, choice.deciding]).toEqual(['good', deciding]);
  });

  it('leaves a node in serious trouble alone (K-4)', () => {
    const hot = like('hot', { cores: 64, troubles: [{ kind: 'hot', critical: true }] });
    expect(best([hot, pi]).ranked.map(({ node }) => node.name)).toEqual(['pi']);
    expect(best([hot]).misses[0]?.misses).toEqual(['hot']);
  });

  it('chooses the same among equals whatever their order, and others for other requests (K-5)', () => {
    const equals = Array.from({ length: 40 }, (_, at) => like(`n${String(at)}`));
    const chosen = Array.from(
      { length: 30 },
      (_, at) => best(equals, '', '', `request ${String(at)}`).ranked[0]?.node.name,
    );
    expect(
      Array.from(
        { length: 30 },
        (_, at) => best(equals.toReversed(), '', '', `request ${String(at)}`).ranked[0]?.node.name,
      ),
    ).toEqual(chosen);
    expect(new Set(chosen).size).toBeGreaterThan(10);
    expect(best(equals).deciding).toContain('tied with');
  });

  it('ranks the best of many as it would rank them all', () => {
    const many = Array.from({ length: 500 }, (_, at) =>
      like(`n${String(at)}`, { trust: (at % 50) / 50, cores: 1 + (at % 7) }),
    );
    const { ranked, fitting } = best(many);
    expect([ranked.length, fitting]).toEqual([ROUTING_LIMITS.rankedMax, 500]);
    const scores = many.map((node) => best([node]).ranked[0]?.score ?? 0).sort((a, b) => b - a);
    expect(ranked.map(({ score }) => score)).toEqual(scores.slice(0, ROUTING_LIMITS.rankedMax));
  });
});

describe('needs as people write them', () => {
  it.each([
    ['cores=many', 'cores=many: expected a number'],
    ['memory=2X', "'2X' is not a size"],
    ['trust=7', 'expected a number from 0 to 1'],
    ['arch', 'arch needs a value'],
    ['gpu=2', 'gpu takes no value'],
    ['$(reboot)', 'is not a need'],
    [Array.from({ length: 33 }, (_, at) => `s${String(at)}`).join(','), '33 needs exceed the limit of 32'],
  ])('refuses %s', (text, words) => {
    const read = parseTerms(text);
    expect(read.kind === 'problem' ? read.problem : read).toContain(words);
  });
});

describe('choosing several nodes (K-30)', () => {
  const nodes = [
    like('a', { busyPercent: 0 }),
    like('b', { busyPercent: 25 }),
    like('c', { busyPercent: 50, skills: ['room=shed'] }),
    like('d', { busyPercent: 75, skills: ['room=shed'] }),
    like('e', { busyPercent: 100, skills: [] }),
    like('f', { online: false, skills: ['room=barn'] }),
  ];

  it.each([
    [2, null, 'ab', 'less busy'],
    [2, 'room', 'ac', 'spread by room'],
    [4, 'room', 'aceb', 'spread by room'],
    [9, 'room', 'acebd', 'no other node meets the requirements'],
  ])('%i, spread by %s: %s', (count, spread, names, why) => {
    for (const known of [nodes, nodes.toReversed()]) {
      const { ranked, deciding } = chooseSet(known, { needs: [], preferences: [], seed: 'x' }, { count, spread });
      expect([ranked.map(({ node }) => node.name).join(''), deciding]).toEqual([names, why]);
    }
  });
});

it('prefers the more trusted of two otherwise equal nodes, whatever the request', () => {
  const nodes = [like('younger', { trust: 0.02 }), like('older', { trust: 0.07 })];
  for (const seed of 'abcdefgh')
    expect(choose(nodes, { needs: [], preferences: [], seed })).toMatchObject({
      ranked: [{ node: { name: 'older' } }, {}],
      deciding: 'trusted more',
    });
});
