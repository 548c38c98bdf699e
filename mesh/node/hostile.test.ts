import { describe, expect, it, vi } from 'vitest';
import { fromHex, hex } from '#core/bytes/bytes.ts';
import { JOURNAL_BYTES_MAX } from '#core/journal/limits.ts';
import { createNodeCrypto } from '#core/node/crypto.ts';
import { createIdentity, IDENTITY_RANDOM_BYTES } from '#mesh/hcth/create-identity.ts';
import type { Identity } from '#mesh/hcth/identity-file.ts';
import { decodeMessage } from '#mesh/wire/codec/messages.ts';
import { MESSAGE_TYPE } from '#mesh/wire/message-type.ts';
import type { Condition, Invitation } from './state/views.ts';
import { SWARM_LIMITS } from './state/limits.ts';
import { meshOfNodes } from '#test/kit/worlds.ts';
import { Outlaw, type OutlawOptions } from '#test/kit/outlaw.ts';
import { World, type WorldNode } from '#test/kit/small-world.ts';
import { encodeConsensusMessage } from '#mesh/consensus/wire/message-codec.ts';
import { encodeRequestEntry, makeRequest } from '#mesh/approvals/request.ts';
import { orderOf } from '#mesh/ledger/governed.ts';
import { GOSSIP_TOPIC } from '#mesh/wire/message.ts';
import { encodeConditions } from './links/facts-codec.ts';
import { sealEntry, unpackEntry } from '#mesh/consensus/entry-codec.ts';
import { LOG_LIMITS } from '#mesh/consensus/limits.ts';
import { MeshLog } from '#mesh/consensus/node/mesh-log.ts';
import { decodeLogMessage, encodeLogMessage } from '#mesh/consensus/wire/log-message-codec.ts';

const crypto = createNodeCrypto();

function reply(node: WorldNode, id: number): unknown {
  const found = node.replies.get(id);
  if (found?.kind !== 'done') throw new Error(`${node.name}: ${JSON.stringify(found)}`);
  return found.value;
}

function tag(node: WorldNode): Uint8Array {
  return fromHex(node.swarm!.status().mesh!.tag)!;
}

function found(world: World, admission: 'approve' | 'open' = 'approve'): WorldNode {
  const founder = world.add('founder');
  reply(
    founder,
    world.command(founder, { kind: 'found', options: { name: 'attic', admission, trustProfile: 'home' } }),
  );
  return founder;
}

function join(world: World, founder: WorldNode, name: string): WorldNode {
  const { token } = reply(
    founder,
    world.command(founder, {
      kind: 'invite',
      options: { role: 'member', uses: 1, expiresInMs: 3_600_000, label: null },
    }),
  ) as Invitation;
  const device = world.add(name);
  world.command(device, { kind: 'join', options: { mode: 'token', token, peers: [] } });
  world.hint(device, founder, founder.swarm!.status().mesh!.tag);
  world.runUntil(
    () =>
      device.swarm!.status().state === 'member' &&
      founder.swarm!.status().nodes.find((node) => node.aid === device.text)?.liveness === 'up',
    5_000,
  );
  return device;
}

function stranger(world: World): Identity {
  return createIdentity(crypto, world.entropy(IDENTITY_RANDOM_BYTES), {
    kind: 'none',
    digest: new Uint8Array(32),
    secret: new Uint8Array(32),
    facts: new Map(),
  }).identity;
}

/** A member whose machine was taken over: it joined properly, and from now on is an outlaw. */
function turned(
  world: World,
  founder: WorldNode,
  options: Partial<OutlawOptions> = {},
): { device: WorldNode; outlaw: Outlaw } {
  const device = join(world, founder, 'device');
  world.kill(device);
  world.run(100);
  const outlaw = new Outlaw(world, founder, {
    identity: device.identity,
    meshTag: tag(founder),
    incarnation: 2,
    ...options,
  }).run();
  return { device, outlaw };
}

describe('a hostile member', () => {
  it('that behaves is let in', () => {
    const world = new World(crypto);
    const founder = found(world);
    const { outlaw } = turned(world, founder);
    expect(outlaw.isOpen).toBe(true);
    outlaw.send({ kind: 'ping', id: 7, challenge: new Uint8Array(16) }).run();
    expect(outlaw.messages.some((message) => message.kind === 'pong' && message.id === 7)).toBe(true);
  });

  it('C-30: that brings a snapshot of the ledger is not believed: nothing of it is kept', () => {
    const world = new World(crypto);
    const founder = found(world);
    const { outlaw } = turned(world, founder);
    const before = { mesh: founder.swarm!.status().mesh, ledger: founder.disk.ledger.length };
    const snapshot = { index: 1_000, bytes: 3, offset: 0, piece: new Uint8Array(3) };
    outlaw
      .send({
        kind: 'raft',
        body: encodeConsensusMessage({ kind: 'snapshot-request', term: 99, round: 1, ...snapshot }),
      })
      .run();
    outlaw.send({ kind: 'raft', body: encodeLogMessage({ kind: 'snapshot', ...snapshot }) }).run();
    world.run(5_000);
    expect({ mesh: founder.swarm!.status().mesh, ledger: founder.disk.ledger.length }).toEqual(before);
    // It still decides.
    reply(
      founder,
      world.command(founder, {
        kind: 'invite',
        options: { role: 'member', uses: 1, expiresInMs: 3_600_000, label: null },
      }),
    );
  });

  it('C-40: that forges entries of the ledger in the name of the voter is asked for what they follow from, and blamed', () => {
    const world = new World(crypto);
    const founder = found(world);
    const attic = join(world, founder, 'kitchen');
    const device = join(world, founder, 'device');
    world.kill(device);
    world.run(100);
    const outlaw = new Outlaw(world, attic, { identity: device.identity, meshTag: tag(founder), incarnation: 2 }).run();
    const commit = attic.swarm!.status().mesh!.commitIndex;
    const tell = (index: number, previous: Uint8Array): void => {
      const forged = sealEntry(crypto, device.identity.signKey, {
        index,
        term: 1,
        previous,
        kind: 'token',
        body: new Uint8Array(1),
        key: { aid: founder.identity.established.aid, incarnation: 1, request: 9 },
        at: 0,
        voter: founder.identity.established.aid,
      });
      outlaw
        .send({ kind: 'raft', body: encodeLogMessage({ kind: 'append', entries: [forged], term: 1, commit: index }) })
        .run();
    };
    const asked = (): unknown[] =>
      outlaw.messages.flatMap((message) => (message.kind === 'raft' ? (decodeLogMessage(message.body) ?? []) : []));
    tell(3, new Uint8Array(32));
    expect(asked()).toContainEqual({ kind: 'fetch', from: 3 });
    expect(attic.codes).not.toContain('CHAIN_MISMATCH');
    const [genesis] = founder.disk.ledger;
    tell(3, new Uint8Array(32));
    expect(asked()).toContainEqual({ kind: 'fetch', from: 2 });
    tell(2, unpackEntry(crypto, genesis!)!.digest);
    expect(attic.codes).toContain('CHAIN_MISMATCH');
    expect(attic.codes).not.toContain('LEDGER_FORKED');
    expect(attic.swarm!.status().nodes.find(({ aid }) => aid === device.text)?.trust?.breaks).toMatchObject({ PV: 1 });
    expect(attic.swarm!.status().mesh!.commitIndex).toBe(commit);
  });

  it('cannot void its history up to a number that can no longer be counted', () => {
    const world = new World(crypto);
    const founder = found(world);
    const { outlaw } = turned(world, founder);
    const { sending } = outlaw.session.link!;
    const message = {
      kind: 'void',
      from: sending.sequence,
      to: Number.MAX_SAFE_INTEGER - 1,
      head: new Uint8Array(32),
    } as const;
    sending.applyVoid(message);
    outlaw.send(message).run();
    outlaw.send({ kind: 'ping', id: 1, challenge: new Uint8Array(16) }).run();
    outlaw.send({ kind: 'ping', id: 2, challenge: new Uint8Array(16) }).run();
    world.run(130_000);
    expect(founder.swarm!.status().state).toBe('member');
    expect(outlaw.ending?.code).toBe('SEQ');
  });

  it('cannot claim a position that can no longer be counted', () => {
    const world = new World(crypto);
    const founder = found(world);
    const device = join(world, founder, 'device');
    world.kill(device);
    // It has forgotten how far it received from the device: only then is a claim taken.
    world.kill(founder);
    const record = founder.disk.peers.get(device.text);
    expect(record).toBeDefined();
    world.start(founder);
    world.run(100);
    const outlaw = new Outlaw(world, founder, {
      identity: device.identity,
      meshTag: tag(founder),
      incarnation: 2,
      block: (own) => ({ ...own, sent: { ...own.sent, sequence: Number.MAX_SAFE_INTEGER } }),
    }).run();
    world.run(130_000);
    expect(founder.swarm!.status().state).toBe('member');
    expect(outlaw.isOpen).toBe(false);
  });

  it('that is removed while its connection opens does not get in', () => {
    const world = new World(crypto);
    const founder = found(world);
    const { device, outlaw } = turned(world, founder, { holdAccept: true });
    expect(outlaw.accepted).not.toBe(null);
    reply(founder, world.command(founder, { kind: 'forget', who: 'device' }));
    outlaw.proceed().run();
    outlaw.send({ kind: 'raft', body: encodeLogMessage({ kind: 'fetch', from: 1 }) }).run();
    expect(outlaw.messages.filter((message) => message.kind === 'raft')).toEqual([]);
    expect(outlaw.ending?.code).toBe('IDENTITY_BARRED');
    expect(device.text).toBeDefined();
  });

  it('H-39: that completes an old handshake after a newer one does not make us sign a second thing in one place', () => {
    const world = new World(crypto);
    const founder = found(world);
    const { device, outlaw: late } = turned(world, founder, { holdAccept: true });
    expect(late.accepted).not.toBe(null);
    const outlaw = new Outlaw(world, founder, {
      identity: device.identity,
      meshTag: tag(founder),
      incarnation: 3,
    }).run();
    const checkpointsOf = (from: Outlaw): readonly string[] =>
      from.messages.flatMap((message) => (message.kind === 'ckpt' ? [hex(message.checkpoint.body)] : []));
    expect(checkpointsOf(outlaw)).toHaveLength(1);
    late.proceed().run(100);
    expect(late.messages).toEqual([]);
    expect(late.isClosed).toBe(true);
    outlaw.send({ kind: 'ping', id: 9, challenge: new Uint8Array(16) }).run();
    expect(outlaw.messages.some((message) => message.kind === 'pong' && message.id === 9)).toBe(true);
  });

  it('cannot fill the diary with conditions', () => {
    const world = new World(crypto);
    const founder = found(world);
    const { outlaw } = turned(world, founder);
    const before = founder.events.length;
    for (let turn = 0; turn < 20; turn += 1) {
      const conditions: Condition[] = Array.from({ length: 20 }, (_, index) => ({
        kind: 'hot',
        severity: 'critical',
        text: 'x',
        value: null,
        worst: null,
        unit: null,
        since: turn * 100 + index,
        until: null,
      }));
      outlaw.send({
        kind: 'gossip',
        topic: 2,
        origin: outlaw.self.aid,
        serial: turn,
        body: encodeConditions(conditions),
      });
    }
    outlaw.run();
    expect(founder.events.length - before).toBeLessThan(40);
  });

  it('cannot have the ledger sent a hundred times for one frame', () => {
    const world = new World(crypto);
    const founder = found(world);
    for (let index = 0; index < 100; index += 1)
      reply(
        founder,
        world.command(founder, {
          kind: 'invite',
          options: { role: 'member', uses: 1, expiresInMs: 3_600_000, label: 'x'.repeat(60) },
        }),
      );
    const { outlaw } = turned(world, founder);
    outlaw.run(100);
    const before = outlaw.bytesReceived;
    const fetches = Array.from(
      { length: 200 },
      (_, index) => ({ kind: 'raft', body: encodeLogMessage({ kind: 'fetch', from: 1 + (index % 50) }) }) as const,
    );
    outlaw.send(...fetches).run();
    expect(outlaw.bytesReceived - before).toBeLessThan(300_000);
  });

  it('cannot order anything as a newcomer, whoever it names as the node that was asked (Q-15)', () => {
    const world = new World(crypto);
    const founder = found(world);
    const { outlaw } = turned(world, founder);
    const { commitIndex, id } = founder.swarm!.status().mesh!;
    const { aid } = outlaw.self;
    for (const host of [founder.identity.established.aid, aid]) {
      const terms = {
        meshId: fromHex(id)!,
        id: world.entropy(16),
        initiator: aid,
        host,
        reason: '',
        basis: commitIndex,
        notAfterIndex: commitIndex + 100,
      };
      const entry = makeRequest(
        crypto,
        outlaw.self.signKey,
        terms,
        orderOf({ kind: 'setting', admission: 'open' }, 'policy-set'),
      );
      outlaw.send({
        kind: 'gossip',
        topic: GOSSIP_TOPIC.REQUEST,
        origin: aid,
        serial: 0,
        body: encodeRequestEntry(entry),
      });
      world.run(5_000);
      expect(founder.swarm!.status().mesh!.admission).toBe('approve');
    }
  });
});

describe('a machine that waits for approval', () => {
  it('cannot hold more than one connection', () => {
    const world = new World(crypto);
    const founder = found(world);
    const identity = stranger(world);
    const outlaws: Outlaw[] = [];
    for (let index = 0; index < 8; index += 1)
      outlaws.push(
        new Outlaw(world, founder, { identity, meshTag: tag(founder), mode: 2, incarnation: index + 1 }).run(),
      );
    expect(outlaws.filter((outlaw) => outlaw.isOpen && !outlaw.isClosed)).toHaveLength(1);
  });

  it('cannot make the mesh talk by asking again and again', () => {
    const world = new World(crypto);
    const founder = found(world);
    const member = join(world, founder, 'member');
    world.run(6_000);
    const outlaw = new Outlaw(world, founder, { identity: stranger(world), meshTag: tag(founder), mode: 2 }).run(100);
    expect(outlaw.isOpen).toBe(true);
    const before = world.delivered;
    for (let frame = 0; frame < 10; frame += 1)
      outlaw
        .send(
          ...Array.from(
            { length: 60 },
            () => ({ kind: 'admit-req', name: 'x', role: 'member', capabilities: new Uint8Array(0) }) as const,
          ),
        )
        .run();
    expect(member.swarm!.status().requests).toHaveLength(1);
    expect(world.delivered - before).toBeLessThan(20_000 + 10 * 3_000);
  });

  it('cannot bring control characters onto the operator’s screen', () => {
    const world = new World(crypto);
    const founder = found(world);
    new Outlaw(world, founder, {
      identity: stranger(world),
      meshTag: tag(founder),
      mode: 2,
      name: '\u001b]0;owned\u0007\u001b[2Jx',
    }).run();
    expect(founder.swarm!.status().requests[0]?.name).not.toMatch(/[\u0000-\u001f]/);
    world.run(11 * 60_000);
    for (const event of founder.events) expect(event.text).not.toMatch(/[\u0000-\u001f]/);
  });

  it('gets no ledger, no calls and no gossip', () => {
    const world = new World(crypto);
    const founder = found(world);
    const outlaw = new Outlaw(world, founder, { identity: stranger(world), meshTag: tag(founder), mode: 2 }).run(100);
    outlaw.messages.length = 0;
    outlaw
      .send(
        { kind: 'raft', body: encodeLogMessage({ kind: 'fetch', from: 1 }) },
        { kind: 'req', id: 1, key: null, method: 'mesh.leave', timeoutMs: 1_000, body: new Uint8Array(0) },
        { kind: 'req', id: 2, key: null, method: 'status?', timeoutMs: 1_000, body: new Uint8Array(0) },
      )
      .run(200);
    expect(outlaw.messages).toEqual([]);
    expect(founder.swarm!.status().mesh).toMatchObject({ commitIndex: 1 });
  });
});

describe('a stranger', () => {
  it('with a membership record of somebody else is not a member', () => {
    const world = new World(crypto);
    const founder = found(world);
    const device = join(world, founder, 'device');
    const welcome = decodeMessage(MESSAGE_TYPE.WELCOME, device.disk.documents.get('membership')!);
    if (welcome.kind !== 'ok' || welcome.message.kind !== 'welcome') throw new Error('no welcome');
    const outlaw = new Outlaw(world, founder, {
      identity: stranger(world),
      meshTag: tag(founder),
      record: welcome.message.record,
    }).run();
    expect(outlaw.isOpen).toBe(false);
    expect(outlaw.ending?.code).toBe('NOT_PERMITTED');
  });
});

describe('an entry that the ledger has no room for', () => {
  it('is refused with both sizes, and nothing of it is written', () => {
    const world = new World(crypto);
    const founder = found(world);
    const before = founder.disk.ledger.length;
    const mark = { epoch: 1, number: 1 };
    const letters = [new Uint8Array(2_000), new Uint8Array(2_000)];
    const asked = world.command(founder, {
      kind: 'site',
      change: { kind: 'site-mail', from: new Uint8Array(32), first: mark, letters, read: mark },
    });
    expect(founder.replies.get(asked)).toMatchObject({
      kind: 'refused',
      refusal: { text: expect.stringMatching(/40\d\d bytes are more than 3072/) as string },
    });
    expect(founder.disk.ledger.length).toBe(before);
  });

  it('is refused where one member asks for one after the other without end', () => {
    const world = new World(crypto);
    const [, device] = meshOfNodes(world, 2, 1);
    const ids: number[] = [];
    for (const count of [SWARM_LIMITS.commandsBurst / 2, SWARM_LIMITS.commandsBurst / 2 + 1]) {
      for (let at = 0; at < count; at += 1)
        ids.push(world.command(device!, { kind: 'approve', fingerprint: 'Q2HL-N25L-M3CC-YQEZ' }));
      world.runUntil(() => ids.every((id) => device!.replies.has(id)), 1_000);
    }
    const refusalOf = (id: number | undefined): string => {
      const reply = device!.replies.get(id ?? 0);
      return reply?.kind === 'refused' ? reply.refusal.text : 'done';
    };
    expect(refusalOf(ids.at(-2))).toContain('Q2HL');
    expect(refusalOf(ids.at(-1))).toContain('too many commands');
  });

  it('is refused before the log is larger than a node reads at its start: letters of others first, then all but votes', () => {
    const world = new World(crypto);
    const founder = found(world);
    const before = founder.disk.ledger.length;
    const onDisk = founder.disk.ledger.reduce((sum, record) => sum + record.length, 0);
    const bytes = vi.spyOn(MeshLog.prototype, 'bytes', 'get');
    const mark = { epoch: 1, number: 1 };
    const letter = {
      kind: 'site',
      change: { kind: 'site-mail', from: new Uint8Array(32), first: mark, letters: [], read: mark },
    } as const;
    const invite = {
      kind: 'invite',
      options: { role: 'member', uses: 1, expiresInMs: 3_600_000, label: null },
    } as const;
    const codeOf = (command: typeof letter | typeof invite): string | undefined => {
      const reply = founder.replies.get(world.command(founder, command));
      return reply?.kind === 'refused' ? reply.refusal.code : undefined;
    };
    expect(codeOf(invite)).toBeUndefined();
    expect(bytes.mock.results[0]?.value).toBeGreaterThanOrEqual(onDisk);
    bytes.mockReturnValue(LOG_LIMITS.logBytesMax / 2);
    expect([codeOf(letter), codeOf(invite)]).toEqual(['RN-MESH-085', undefined]);
    bytes.mockReturnValue(LOG_LIMITS.logBytesMax);
    expect(codeOf(invite)).toBe('RN-MESH-085');
    bytes.mockRestore();
    expect(founder.disk.ledger.length).toBe(before + 2);
    expect(LOG_LIMITS.logBytesMax).toBeLessThan(JOURNAL_BYTES_MAX);
  });
});
