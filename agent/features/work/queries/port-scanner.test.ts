/** Nodes on this machine whose ports are real: what they list is read from the kernel, what others see is tried on loopback. */
import { type AddressInfo, createServer, type Server } from 'node:net';
import { afterEach, describe, expect, it } from 'vitest';
import { openFacts } from '#agent/lib/facts/facts-root.ts';
import { encodeMessage } from '#agent/platform/peers/messages.ts';
import { Fault } from '#core/errors/fault.ts';
import type { NodeView, StatusView } from '#mesh/node/state/views.ts';
import { WELL_KNOWN_PORTS } from './answers/well-known-ports.ts';
import { QUESTION_LIMITS as LIMITS } from './public/limits.ts';
import { compareWith, PROBE_METHOD } from './port-scanner.ts';
import { type AskedMesh, Questions } from './questions.ts';
import type { Outcome } from './public/outcome.ts';
import type { Row } from './public/question.ts';

const servers: Server[] = [];
afterEach(async () => {
  await Promise.all(servers.splice(0).map((server) => new Promise((resolve) => server.close(resolve))));
});

async function listen(host: string, port = 0): Promise<Server & { readonly port: number }> {
  const server = createServer((socket) => socket.on('error', () => undefined).resume());
  await new Promise<void>((resolve, reject) => server.once('error', reject).listen(port, host, resolve));
  servers.push(server);
  return Object.assign(server, { port: (server.address() as AddressInfo).port }); // a TCP server has one
}

/** A server on a port that is always probed and free here. */
async function listenWellKnown(host: string): Promise<Server & { readonly port: number }> {
  for (const port of [...WELL_KNOWN_PORTS.keys()].filter((each) => each > 10_000)) {
    const server = await listen(host, port).catch(() => null);
    if (server !== null) return server;
  }
  throw new Error('no well-known port is free');
}

/** Members that see each other on loopback; `refuses` may not be asked to probe. */
function mesh(
  names: readonly string[],
  refuses: readonly string[] = [],
): ReadonlyMap<string, Questions> & { readonly probed: string[] } {
  const probed: string[] = [];
  const members = new Map<string, Questions>();
  const view = (name: string, observer: string): NodeView =>
    ({
      aid: `rn1${name}`,
      name,
      fingerprint: name,
      self: name === observer,
      liveness: 'up',
      link: 'open',
      trust: { may: ['call-read-only'] },
      capabilities: null,
      conditions: [],
    }) as unknown as NodeView;
  for (const observer of names) {
    const status = {
      self: view(observer, observer),
      nodes: names.map((name) => view(name, observer)),
    } as unknown as StatusView;
    const around: AskedMesh = {
      status: () => status,
      ping: () => Promise.resolve({ rttMs: 1 }),
      request: async (aid, verb, body) => {
        const name = aid.slice(3);
        if (verb === PROBE_METHOD && refuses.includes(name))
          throw new Fault('RN-MESH-030', 'it needs trust level T1 here');
        return members.get(name)!.answer(body, verb as 'question', `rn1${observer}`);
      },
      linkedHost: (aid) => {
        probed.push(`${observer} at ${aid.slice(3)}`);
        return '127.0.0.1';
      },
    };
    members.set(observer, new Questions(around, openFacts(null)));
  }
  return Object.assign(members, { probed });
}

const rowsOf = (outcome: Outcome | undefined): readonly Row[] => {
  if (outcome?.kind !== 'answered') throw new Error(JSON.stringify(outcome));
  return outcome.rows;
};
const rowOf = (rows: readonly Row[], port: number): Row | undefined =>
  rows.find((row) => row['port'] === `tcp ${String(port)}`);
const request = { question: 'ports', needs: '', deadlineMs: 30_000 } as const;

describe('ports of a node (K-24)', () => {
  it('are what the one who asks reaches, beside what the machine lists; nothing stays open after a probe', async () => {
    const listed = await listen('0.0.0.0');
    const hidden = await listenWellKnown('127.0.0.1');
    let met = 0;
    for (const server of [listed, hidden])
      server.on('connection', () => {
        met += 1;
      });
    const members = mesh(['attic', 'shed']);
    const rows = rowsOf((await members.get('attic')!.ask({ ...request, on: ['shed'] }))[0]);
    expect(rowOf(rows, listed.port)).toEqual({
      port: `tcp ${String(listed.port)}`,
      service: null,
      state: 'open',
      from: 'attic',
    });
    // The kernel's table has it for this machine alone, and it answers at the address of the link: what a redirection or a rootkit looks like.
    expect(rowOf(rows, hidden.port)).toMatchObject({ state: 'open, not listed', from: 'attic' });
    expect(members.probed).toEqual(['attic at shed']);
    // Other tests may probe it too.
    expect(met).toBeGreaterThanOrEqual(2);
    for (const server of [listed, hidden])
      await expect.poll(() => new Promise((resolve) => server.getConnections((_, count) => resolve(count)))).toBe(0);
  });

  it('are seen by the next member where a node asks for itself, and by another one where that refuses', async () => {
    const server = await listen('0.0.0.0');
    const members = mesh(['attic', 'cellar', 'shed'], ['shed']);
    const rows = rowsOf((await members.get('cellar')!.ask({ ...request, on: ['cellar'] }))[0]);
    expect(rowOf(rows, server.port)).toMatchObject({ state: 'open', from: 'attic' });
    expect(members.probed).toEqual(['attic at cellar']);
  });

  it('are unknown where nobody else can look, and it is said why', async () => {
    const why = async (names: readonly string[], refuses: readonly string[]): Promise<unknown> =>
      (
        await mesh(names, refuses)
          .get('attic')!
          .ask({ ...request, on: ['attic'] })
      )[0];
    expect(await why(['attic'], [])).toMatchObject({
      kind: 'failed',
      why: 'no node can scan its ports: no other member is online',
    });
    expect(await why(['attic', 'shed'], ['shed'])).toMatchObject({
      kind: 'failed',
      why: expect.stringContaining('shed: it needs trust level T1 here'),
    });
  });
});

describe('a member that is asked to probe', () => {
  it('probes only the requester, one request at a time, and a limited number of ports', async () => {
    const server = await listen('127.0.0.1');
    const members = mesh(['attic', 'shed']);
    const probe = (ports: readonly number[]): Promise<Uint8Array> =>
      members.get('attic')!.answer(encodeMessage({ ports }), PROBE_METHOD, 'rn1shed');
    const [first, second] = await Promise.allSettled([probe([server.port]), probe([server.port])]);
    expect([first.status, second.status]).toEqual(['fulfilled', 'rejected']);
    expect(members.probed).toEqual(['attic at shed']);
    await expect(
      members.get('attic')!.answer(encodeMessage({ ports: [1], host: '10.0.0.1' }), PROBE_METHOD, 'rn1x'),
    ).rejects.toThrow('cannot read');
    await expect(
      members
        .get('attic')!
        .answer(encodeMessage({ ports: Array.from({ length: LIMITS.portsMax + 1 }, () => 1) }), PROBE_METHOD, 'rn1y'),
    ).rejects.toThrow('cannot read');
  });
});

describe('what a machine lists', () => {
  const row = (state: string): Row => ({ port: 'tcp 53', service: 'dns', state, from: null });
  const stateAt = (host: string, state: string): unknown =>
    compareWith({ by: 'attic', host, open: [] }, [row(state)], true)[0]?.['state'];

  it('is missed from outside only where others should reach it', () => {
    for (const [host, on] of [
      ['10.0.0.5', '0.0.0.0'],
      ['10.0.0.5', '::'],
      ['10.0.0.5', '172.17.0.1, 10.0.0.5'],
      ['fe80::1%eth0', 'fe80::1'],
    ] as const)
      expect(stateAt(host, `listens on ${on}`)).toBe('closed from outside');
    expect(stateAt('10.0.0.5', 'listens on 172.17.0.1')).toBe('listens on 172.17.0.1');
    expect(stateAt('fe80::1', 'listens on 0.0.0.0')).toBe('listens on 0.0.0.0');
  });

  it('is not called a lie where only a part of the list has come', () => {
    const open = { by: 'attic', host: '10.0.0.5', open: [53, 80] };
    expect(compareWith(open, [row('listens on ::')], true).map(({ state }) => state)).toEqual([
      'open',
      'open, not listed',
    ]);
    expect(compareWith(open, [row('listens on ::')], false).map(({ state }) => state)).toEqual(['open', 'open']);
  });
});
