/** What strangers and other meshes can take of one machine at the border. */
import { expect, test } from 'vitest';
import { hex } from '#core/bytes/bytes.ts';
import { createNodeCrypto } from '#core/node/crypto.ts';
import type { SiteChange } from '#mesh/federation/entries.ts';
import { FEDERATION_LIMITS } from '#mesh/federation/limits.ts';
import { inboundRequestKey, type InboundRequest, NO_SITES, type Sites, withSite } from '#mesh/federation/sites.ts';
import { type Aid, aidText } from '#mesh/hcth/identity-text.ts';
import type { Connection, Transport } from '#mesh/transport/transport.ts';
import { encodeFields } from '#mesh/hcth/fields.ts';
import { BorderKeeper } from './border-keeper.ts';
import type { BorderPort } from './border-port.ts';
import { createSystemClock } from './clock.ts';
import { FederationService } from './federation-service.ts';
import { DRIVER_LIMITS as LIMITS } from './limits.ts';

const site = new Uint8Array(32).fill(7);
const seats = { site, number: 0, threshold: 1, keys: [site], digest: site };

/** Two machines, and as much of the mesh behind them as a border looks at. */
function portWith(parts: Partial<BorderPort>): BorderPort {
  return {
    crypto: createNodeCrypto(),
    entropy: (count: number) => new Uint8Array(count),
    clock: createSystemClock(),
    transport: { listen: () => Promise.resolve({ close: () => Promise.resolve() }) },
    handshakesPerSecond: 1,
    port: 1,
    nodes: () =>
      ['a', 'b'].map((aid) => ({
        aid,
        self: aid === 'a',
        leader: aid === 'b',
        voter: false,
        address: '10.0.0.2:1',
        capabilities: null,
      })),
    voters: () => [],
    hasLease: () => true,
    mesh: () => null,
    event: () => undefined,
    call: () => Promise.reject(new Error('nobody is asked here')),
    ...parts,
  } as unknown as BorderPort;
}

test('a machine that leads strangers to the gateway counts them from their first byte on', async () => {
  let dialled = 0;
  let turnedAway = 0;
  const knock: (() => void)[] = [];
  const guest = {
    destroy: () => {
      turnedAway += 1;
    },
  } as unknown as Connection;
  const transport = {
    listen: (_address: unknown, accept: (connection: Connection) => void) => {
      knock.push(() => accept(guest));
      return Promise.resolve({ address: { host: '', port: 1 }, close: () => Promise.resolve() });
    },
    dial: () => {
      dialled += 1;
    }, // it takes a moment
  } as unknown as Transport;
  const keeper = new BorderKeeper(portWith({ transport, leads: () => false, sites: () => ({ ...NO_SITES, seats }) }));
  keeper.look();
  await expect.poll(() => knock.length).toBe(1);
  expect(keeper.hasAcceptedOutsider).toBe(false);
  for (let count = 0; count < 3 * LIMITS.ledMax; count += 1) knock[0]?.();
  expect(keeper.hasAcceptedOutsider).toBe(true);
  expect([dialled, turnedAway]).toEqual([LIMITS.ledMax, 2 * LIMITS.ledMax]);
  keeper.close();
});

test('other meshes keep as many of our machines busy as there are, not all that each can do; what waits is done in its turn', async () => {
  const from = aidText(site);
  const ids = Array.from({ length: 9 }, (_, at) => new Uint8Array(16).fill(at));
  const inbound = (id: Uint8Array): InboundRequest => ({
    from,
    letter: { way: [site, site], id, content: { kind: 'ask', job: 'work', body: id } },
    index: 1,
  });
  let sites: Sites = {
    ...NO_SITES,
    seats,
    inboundRequests: new Map(ids.map((id) => [inboundRequestKey(from, id), inbound(id)])),
  };
  const enter = (change: SiteChange): Promise<void> => {
    if (change.kind !== 'site-answer') return Promise.resolve();
    const inboundRequests = new Map(sites.inboundRequests);
    inboundRequests.delete(inboundRequestKey(from, change.id));
    sites = { ...sites, inboundRequests };
    keeper.look();
    return Promise.resolve();
  };
  const keeper = new BorderKeeper(portWith({ leads: () => true, sites: () => sites, enter }));
  let now = 0;
  let most = 0;
  const done: string[] = [];
  keeper.jobs.set('work', async (body) => {
    now += 1;
    most = Math.max(most, now);
    await new Promise((resolve) => setTimeout(resolve, 5));
    now -= 1;
    done.push(hex(body));
    return body;
  });
  keeper.look();
  await expect.poll(() => done.length).toBe(ids.length);
  expect([most, new Set(done).size]).toEqual([2, ids.length]);
  keeper.close();
});

test('a member that asks for more than a mesh takes is refused before that stands in the log', async () => {
  let entered = 0;
  const far = new Uint8Array(32).fill(8);
  const add = withSite({ ...NO_SITES, seats }, { aid: far, name: 'far', doors: [], exports: [] }, 1, 0);
  const known = (waiting: number): Sites => {
    const entry = add.known.get(aidText(far))!;
    return { ...add, known: new Map([[entry.text, { ...entry, waiting: new Array<Uint8Array>(waiting).fill(far) }]]) };
  };
  const ask = async (waiting: number): Promise<Uint8Array> => {
    const port = portWith({
      sites: () => known(waiting),
      enter: () => {
        entered += 1;
        return Promise.resolve();
      },
    });
    const keeper = { border: { wayTo: (to: Aid) => [site, to] } } as unknown as BorderKeeper;
    return new FederationService(port, keeper, () => Promise.reject(new Error('nothing is ordered here'))).onAsk(
      encodeFields({ t: far, j: 'drill', b: new Uint8Array(1) }),
      aidText(site),
    );
  };
  await ask(FEDERATION_LIMITS.messagesWaitingMax - 1);
  await expect(ask(FEDERATION_LIMITS.messagesWaitingMax)).rejects.toMatchObject({ code: 'RN-MESH-084' });
  expect(entered).toBe(1);
});
