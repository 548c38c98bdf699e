/** Two meshes and more at their borders (docs/internals/protocols/federation.md): who may come in, what crosses, and what never does. */
import { describe, expect, test } from 'vitest';
import { hex } from '#core/bytes/bytes.ts';
import { MINUTE, SECOND } from '#core/time/time.ts';
import { encodeFederationMessage } from '#mesh/federation/message.ts';
import { FEDERATION_LIMITS } from '#mesh/federation/limits.ts';
import { crypto } from '#test/kit/identities.ts';
import { SiteWorld, type TestSite } from '#test/kit/sites.ts';

function pair(
  seed: string,
  exports?: readonly string[],
): { readonly world: SiteWorld; readonly a: TestSite; readonly b: TestSite } {
  const world = new SiteWorld(crypto, seed);
  const a = world.add('alpha');
  const b = world.add('beta');
  world.federate(a, b, exports);
  world.runUntil(() => world.sees(a, b) && world.sees(b, a), 10 * SECOND);
  return { world, a, b };
}

const answerOf = ({ asked }: TestSite, id: string): unknown =>
  asked.find((request) => request.id === id)?.answer?.content;

describe('who is at the border', () => {
  test('F-1: each mesh is one peer to the other, and tells what it can do in all', () => {
    const { world, a } = pair('one');
    world.run(10 * SECOND);
    const readings = a.border?.readings() ?? [];
    expect(readings).toHaveLength(1);
    expect(readings[0]?.news).toEqual([
      expect.objectContaining({ name: 'beta', summary: expect.objectContaining({ cores: 4 }) as unknown }),
    ]);
  });

  test('F-3: a mesh that was not added is refused, and stands on a list; it learns nothing', () => {
    const world = new SiteWorld(crypto, 'stranger');
    const a = world.add('alpha');
    const b = world.add('beta');
    world.know(a, b, ['drill']);
    world.run(5 * SECOND);
    expect(world.sees(a, b) || world.sees(b, a)).toBe(false);
    expect(b.border?.applicants()).toEqual([expect.objectContaining({ name: 'alpha', address: '10.0.0.1:40000' })]);
    expect(b.codes).toEqual(['SITE_ASKS']);
    expect(a.border?.readings()[0]?.why).toContain('its owner must run `robonet federation add`');
    world.know(b, a, ['drill']);
    world.runUntil(() => world.sees(a, b) && world.sees(b, a), 2 * MINUTE);
    expect(b.border?.applicants()).toEqual([]);
  });

  test('F-2: a gateway behind which too few voters stand speaks for nobody', () => {
    const world = new SiteWorld(crypto, 'minority');
    const a = world.add('alpha');
    const b = world.add('beta');
    b.answering = 1;
    world.federate(a, b);
    world.run(30 * SECOND);
    expect(world.sees(a, b) || world.sees(b, a)).toBe(false);
    b.answering = 2;
    world.runUntil(() => world.sees(a, b), 2 * MINUTE);
  });

  test('F-4: another gateway goes on where the last one was: the same peer, the same trust, no letter lost or doubled', () => {
    const { world, a, b } = pair('gateway');
    const ids = [world.ask(a, b)];
    world.run(5 * MINUTE);
    const score = a.border?.readings()[0]?.score ?? 0;
    expect(score).toBeGreaterThan(0);
    for (let turn = 0; turn < 6; turn += 1) {
      ids.push(world.ask(a, b), world.ask(a, b));
      world.run(15 * (turn + 1));
      world.newGateway(turn % 2 === 0 ? b : a);
    }
    world.runUntil(() => ids.every((id) => answerOf(a, id) !== undefined), MINUTE);
    expect(b.worked.toSorted()).toEqual(ids.toSorted());
    expect(a.border?.readings()).toHaveLength(1);
    expect([...a.codes, ...b.codes]).not.toContain('SITE_BROKE');
  });

  test('F-4: the trust of a site is written down, and the next gateway knows it', () => {
    const { world, a, b } = pair('trust');
    world.runUntil(() => (a.border?.readings()[0]?.level ?? 0) > 0, 600 * MINUTE);
    world.run(SECOND);
    const level = a.border?.readings()[0]?.level;
    world.newGateway(a);
    expect(a.border?.readings()[0]?.level).toBe(level);
    expect(b.codes).not.toContain('SITE_BROKE');
  });
});

describe('letters', () => {
  test('F-6: what is asked while the line is cut is done once when it is back; each mesh runs on alone', () => {
    const { world, a, b } = pair('cut');
    world.cutOff(b);
    const ids = [1, 2, 3].map(() => world.ask(a, b));
    world.run(3 * MINUTE);
    expect(b.worked).toEqual([]);
    world.cut.clear();
    world.runUntil(() => ids.every((id) => answerOf(a, id) !== undefined), 2 * MINUTE);
    expect(b.worked).toEqual(ids);
    world.run(MINUTE);
    expect([...a.sites.known.values(), ...b.sites.known.values()].flatMap(({ waiting }) => waiting)).toEqual([]);
  });

  test('F-6: a letter that comes again before the first one stands in the log is taken once', () => {
    const { world, a, b } = pair('twice');
    world.commitMs = 500;
    const ids = [world.ask(a, b)];
    world.run(100);
    world.newGateway(a);
    world.runUntil(() => world.sees(a, b), 10 * SECOND);
    ids.push(world.ask(a, b));
    world.runUntil(() => ids.every((id) => answerOf(a, id) !== undefined), MINUTE);
    expect(b.worked).toEqual(ids);
  });

  test('F-6: letters as large as they may be come one by one: an entry of the log takes no more', () => {
    const { world, a, b } = pair('large');
    world.cutOff(b);
    const body = new Uint8Array(FEDERATION_LIMITS.messageBodyBytesMax).fill(7);
    const ids = [1, 2, 3].map(() => world.ask(a, b, 'drill', body));
    world.cut.clear();
    world.runUntil(() => ids.every((id) => answerOf(a, id) !== undefined), MINUTE);
    expect(b.worked).toEqual(ids);
    expect(answerOf(a, ids[2] ?? '')).toEqual({ kind: 'done', body });
  });

  test('F-5: what is not exported is refused by the log itself', () => {
    const { world, a, b } = pair('exports', ['capability']);
    const id = world.ask(a, b);
    world.runUntil(() => answerOf(a, id) !== undefined, 5 * SECOND);
    expect(answerOf(a, id)).toEqual({ kind: 'refused', why: 'not-exported' });
    expect(b.worked).toEqual([]);
  });

  test('F-6: a mesh cannot fill the log of another one, least of all where it is allowed nothing', () => {
    for (const [exports, most] of [
      [['capability'], 70],
      [['drill'], 64 + 400],
    ] as const) {
      const { world, a, b } = pair(`flood ${exports.join()}`, exports);
      let asked = 0;
      for (const end = world.now + 5 * MINUTE; world.now < end; world.run(50))
        for (const { waiting } of a.sites.known.values())
          if (waiting.length < 32) {
            world.ask(a, b, 'drill', new Uint8Array(2_000));
            asked += 1;
          }
      const taken = [...b.sites.known.values()][0]?.got.number ?? 0;
      expect([taken > 60, taken <= most], `${String(taken)} of ${String(asked)}`).toEqual([true, true]);
    }
  });

  test('F-7: a mesh that was removed and added again begins anew, with what still waits', () => {
    const { world, a, b } = pair('again');
    const first = world.ask(a, b);
    world.runUntil(() => answerOf(a, first) !== undefined, 5 * SECOND);
    world.run(MINUTE);
    world.remove(b, a);
    const second = world.ask(a, b);
    world.run(10 * SECOND);
    expect(answerOf(a, second)).toBeUndefined();
    world.know(b, a, ['drill']);
    world.runUntil(() => answerOf(a, second) !== undefined, 3 * MINUTE);
    expect(b.worked).toEqual([first, second]);
    expect([...a.codes, ...b.codes]).not.toContain('SITE_DIFFERS');
  });

  test('F-8: a letter that leads elsewhere is held against the mesh that sent it', () => {
    const { world, a, b } = pair('astray');
    const site = a.sites.known.values().next().value;
    const c = world.add('gamma');
    const way = [c.aid, b.aid];
    const letter = encodeFederationMessage({
      way,
      id: new Uint8Array(16),
      content: { kind: 'ask', job: 'drill', body: new Uint8Array(0) },
    });
    if (site !== undefined) a.sites = { ...a.sites, known: new Map([[site.text, { ...site, waiting: [letter] }]]) };
    world.tellHome(a);
    world.run(5 * SECOND);
    expect(b.codes).toContain('SITE_BROKE');
    expect(b.worked).toEqual([]);
  });
});

describe('meshes behind meshes', () => {
  function chain(
    seed: string,
    count: number,
    exports: readonly string[],
  ): { readonly world: SiteWorld; readonly meshes: readonly TestSite[] } {
    const world = new SiteWorld(crypto, seed);
    const meshes = Array.from({ length: count }, (_, at) => world.add(`mesh-${at}`, 1));
    for (const [at, mesh] of meshes.entries()) {
      const next = meshes[at + 1];
      if (next !== undefined) world.federate(mesh, next, exports);
    }
    world.run(40 * SECOND);
    return { world, meshes };
  }

  test('F-9: a mesh that allows transit announces its neighbours to each other, and forwards a request and its response', () => {
    const { world, meshes } = chain('transit', 3, ['drill', 'transit']);
    const [a, , c] = meshes;
    if (a === undefined || c === undefined) throw new Error('three meshes');
    expect(a.border?.readings()[0]?.news.map(({ name }) => name)).toEqual(['mesh-1', 'mesh-2']);
    const id = world.ask(a, c);
    world.runUntil(() => answerOf(a, id) !== undefined, 10 * SECOND);
    expect(answerOf(a, id)).toMatchObject({ kind: 'done' });
    expect(c.worked).toEqual([id]);
  });

  test('F-9: what a mesh may here, those behind it may not, unless it has that word here, too', () => {
    const world = new SiteWorld(crypto, 'deputy');
    const a = world.add('alpha');
    const b = world.add('beta');
    const c = world.add('gamma');
    world.federate(a, b, ['drill', 'transit']);
    world.know(b, c, ['drill', 'transit']);
    world.know(c, b, ['drill']);
    world.runUntil(() => world.sees(a, b) && world.sees(b, c), 10 * SECOND);
    const ask = (fill: number): string => {
      const id = new Uint8Array(16).fill(fill);
      const letter = { way: [a.aid, b.aid, c.aid], id, content: { kind: 'ask', job: 'drill', body: id } } as const;
      world.apply(a, { kind: 'site-ask', letter, by: a.aid });
      world.run(10 * SECOND);
      return hex(id);
    };
    expect(answerOf(a, ask(1))).toEqual({ kind: 'refused', why: 'not-exported' });
    expect(c.worked).toEqual([]);
    world.know(c, b, ['drill', 'transit']);
    expect(answerOf(a, ask(2))).toMatchObject({ kind: 'done' });
  });

  test('F-9: without that word nobody hears of the mesh behind, and nothing passes', () => {
    const { world, meshes } = chain('closed', 3, ['drill', 'capability']);
    const [a, b, c] = meshes;
    if (a === undefined || b === undefined || c === undefined) throw new Error('three meshes');
    expect(a.border?.wayTo(c.aid)).toBeUndefined();
    expect(a.border?.readings()[0]?.news.map(({ name }) => name)).toEqual(['mesh-1']);
    const id = '00'.repeat(16);
    const letter = {
      way: [a.aid, b.aid, c.aid],
      id: new Uint8Array(16),
      content: { kind: 'ask', job: 'drill', body: new Uint8Array(0) },
    } as const;
    world.apply(a, { kind: 'site-ask', letter, by: a.aid });
    world.runUntil(() => answerOf(a, id) !== undefined, 5 * SECOND);
    expect(answerOf(a, id)).toEqual({ kind: 'refused', why: 'no-way' });
    expect(c.worked).toEqual([]);
  });

  test('F-9: a mesh with much to tell begins to talk before the other one has read its proof', () => {
    const { world, meshes } = chain('much', 4, ['transit', 'capability']);
    const [a, b] = meshes;
    if (a === undefined || b === undefined) throw new Error('four meshes');
    const skills = Array.from({ length: 32 }, (_, at) =>
      `${'a-skill-with-a-long-name-'.repeat(2).slice(0, 45)}-${at}`.slice(0, 48),
    );
    for (const mesh of meshes) {
      mesh.summary = { ...mesh.summary, skills };
      world.tellHome(mesh);
    }
    world.run(30 * SECOND);
    for (const mesh of [a, b]) {
      world.newGateway(mesh);
      world.run(30 * SECOND);
      expect(a.border?.readings()[0]?.news.map(({ summary }) => summary?.skills.length)).toEqual([32, 32, 32]);
    }
    expect(b.events.map(({ text }) => text)).not.toContainEqual(expect.stringContaining('FRAME_SIZE'));
  });

  test('F-10: news goes over four borders at most, and not in circles', () => {
    const { world, meshes } = chain('ring', 7, ['drill', 'transit']);
    const first = meshes[0];
    const last = meshes.at(-1);
    if (first === undefined || last === undefined) throw new Error('seven meshes');
    const known = (): readonly (readonly string[])[] =>
      meshes.map(({ border }) =>
        (border?.readings() ?? []).flatMap(({ news }) => news.map(({ name }) => name)).toSorted(),
      );
    expect(known()[0]).toEqual(['mesh-1', 'mesh-2', 'mesh-3', 'mesh-4']);
    world.federate(last, first, ['drill', 'transit']);
    world.run(MINUTE);
    for (const { border } of meshes)
      for (const { news } of border?.readings() ?? [])
        for (const { way } of news) expect(new Set(way.map((aid) => aid.join())).size).toBe(way.length);
    const before = world.delivered;
    world.run(MINUTE);
    // Seven lines, a question and an answer each 15 s; no news is left to be told.
    expect(world.delivered - before).toBeLessThanOrEqual(7 * 4 * 4);
  });
});
