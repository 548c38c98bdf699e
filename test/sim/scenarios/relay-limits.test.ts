/** What a relay and a forwarded port refuse. */
import { afterEach, expect, test, vi } from 'vitest';
import { encodeToken, parseToken } from '#mesh/admission/token.ts';
import { aidText } from '#mesh/hcth/identity-text.ts';
import { Connections } from '#mesh/node/links/connections.ts';
import { CircuitEnds } from '#mesh/node/relay/circuit-ends.ts';
import { Circuits } from '#mesh/node/relay/circuits.ts';
import { RELAY_LIMITS as LIMITS } from '#mesh/node/relay/limits.ts';
import { Site } from '../sites.ts';
import { HOME_NAME, Household, seen } from './household.ts';

afterEach(() => vi.restoreAllMocks());

const said = (machine) => machine.events.map(({ code, text }) => `${code} ${text}`).join('\n');

/** A device behind NAT. */
function setUp({ remote = false } = {}) {
  const { mock } = vi.spyOn(Circuits.prototype, 'tell');
  const home = new Household(3, 1);
  const { device } = home.addDevice(home.invite({ remote }));
  home.world.run(15_000);
  const last = (to, kind, about) => {
    const isMeant = ([peer, message]) =>
      peer.text === to.lineage.text && message.kind === kind && message.member === about.lineage.text;
    const index = mock.calls.findLastIndex(isMeant);
    return { circuits: mock.contexts[index], peer: mock.calls[index][0] };
  };
  /** How many circuits stay open when the device announces these to the gateway. */
  const opened = (messages) => {
    const { circuits, peer } = last(home.gateway, 'connect', home.founder);
    let count = messages.length;
    for (const message of messages)
      circuits.open(peer, (circuit) => ({ ...message, circuit })).onClosed = () => count--;
    home.world.input(device, { kind: 'flush' });
    home.world.run(2_000);
    return count;
  };
  return { home, device, opened };
}

test('RL-1 a relay reads nothing, and its changes count against nobody', () => {
  const { home, device } = setUp();
  const { write } = Circuits.prototype;
  const passed = [];
  const spy = vi.spyOn(Circuits.prototype, 'write').mockImplementation(function (circuit, bytes) {
    passed.push(Buffer.from(bytes));
    write.call(this, circuit, bytes.length > 1_000 ? bytes.with(500, bytes[500] + 1) : bytes);
  });
  expect(home.call(home.founder, device, Buffer.from('secret'.repeat(200)))).toMatchObject({ code: 'RN-MESH-023' });
  spy.mockRestore();
  expect(passed.some((bytes) => bytes.length > 1_200)).toBe(true);
  expect(Buffer.concat(passed).includes('secret')).toBe(false);
  home.world.run(10_000);
  expect(seen(device, home.founder)).toMatchObject({ link: 'open' });
  expect(seen(device, home.founder).trust.breaks).toEqual({});
});

test('RL-3 a relay connects only to other members, and each pair only twice', () => {
  const { home, device, opened } = setUp({ remote: true });
  const to = (member) => ({ kind: 'connect', member });
  expect(opened([to(aidText(new Uint8Array(32))), to(device.lineage.text)])).toBe(0);
  expect(opened(Array(5).fill(to(home.members[1].lineage.text)))).toBe(LIMITS.circuitsPerPairMax);
});

test('RL-3 a link opens circuits at a limited rate', () => {
  const { home, opened } = setUp({ remote: true });
  const { mock } = vi.spyOn(Circuits.prototype, 'accept');
  opened(Array(2 * LIMITS.opensBurst).fill({ kind: 'connect', member: home.gateway.lineage.text }));
  expect(mock.results.length).toBe(2 * LIMITS.opensBurst);
  expect(mock.results.filter(({ value }) => value !== undefined).length).toBeLessThan(1.2 * LIMITS.opensBurst);
});

test('RL-3 a circuit that overfills a link is closed, and the link stays', () => {
  const { home, device } = setUp({ remote: true });
  const { connection } = [...home.gateway.ends.values()].find(({ other }) => other.machine === device);
  home.world.input(home.gateway, { kind: 'backlog', connection, bytes: LIMITS.backlogBytesMax + 1 });
  expect(home.call(home.founder, device)).toMatchObject({ code: 'RN-MESH-023' });
  expect(home.call(home.gateway, device)).toEqual(Uint8Array.of(1));
});

test('RL-3, RL-11 a remote device neither relays nor reports', () => {
  const { home, opened } = setUp({ remote: true });
  const { founder, gateway, world } = home;
  const joining = { kind: 'joining', remote: '10.0.0.9:1', local: '' };
  expect(opened([{ kind: 'incoming', member: founder.lineage.text }, joining])).toBe(0);
  vi.restoreAllMocks();
  const { device: other } = home.addDevice(home.invite({ remote: true }));
  world.cutPower(other);
  opened([{ kind: 'attached', member: other.lineage.text, via: founder.lineage.text }]);
  world.run(90_000);
  expect(seen(gateway, other).liveness).toBe('down');
});

test('RL-2 a circuit links only the members that it names', () => {
  const { home, device } = setUp({ remote: true });
  const { onCircuit } = Connections.prototype;
  vi.spyOn(Connections.prototype, 'onCircuit').mockImplementation(function (ends, isInitiator) {
    const route = isInitiator ? ends.route : { ...ends.route, member: home.founder.lineage.text };
    return onCircuit.call(this, { ...ends, route }, isInitiator);
  });
  expect(home.call(home.members[1], device)).toMatchObject({ code: 'RN-MESH-023' });
  expect(said(device)).toMatch(/IDENTITY_BAD .* where founder was expected/);
});

test('RL-2 a circuit admits nobody to the lobby', () => {
  const { home, device } = setUp({ remote: true });
  const { onConnection } = Connections.prototype;
  vi.spyOn(Connections.prototype, 'onConnection').mockImplementation(function (id, ends, initiate) {
    onConnection.call(this, id, ends, initiate && { ...initiate, mode: 2 });
  });
  home.call(home.members[1], device);
  expect(said(device)).toContain('a relay serves only members');
});

test('W-27 a link is refused if only one end knows of its relay', () => {
  const { home, device } = setUp({ remote: true });
  const { onCircuit } = Connections.prototype;
  vi.spyOn(Connections.prototype, 'onCircuit').mockImplementation(function (ends, isInitiator) {
    return onCircuit.call(this, isInitiator ? ends : { ...ends, route: undefined }, isInitiator);
  });
  expect(home.call(home.members[1], device)).toMatchObject({ code: 'RN-MESH-023' });
  expect(said(device)).toContain('RELAY_SUSPECTED');
});

test('RL-4, RL-6 nothing is relayed while direct dials work, or to a member that is off', () => {
  const dial = vi.spyOn(CircuitEnds.prototype, 'dial');
  const { world, gateway } = new Household(5, 1);
  world.cutPower(gateway);
  world.run(60_000);
  world.start(gateway);
  world.run(20_000);
  expect(dial).not.toHaveBeenCalled();
});

function strangerAt(home, options) {
  vi.spyOn(Site.prototype, 'publicAddress', 'get').mockReturnValue('203.0.113.9');
  const stranger = home.add();
  home.sites.add([stranger]);
  home.world.command(stranger, { kind: 'join', options: { ...options, peers: [HOME_NAME] } });
  home.world.run(20_000);
  return stranger.run.view.state;
}

test('RL-7 a connection without a known invitation is not forwarded', () => {
  const home = new Household(2, 1);
  const open = vi.spyOn(Circuits.prototype, 'open');
  const token = encodeToken({ ...parseToken(home.invite()).token, tokenId: new Uint8Array(8).fill(7) });
  expect(strangerAt(home, { mode: 'token', token })).toBe('joining');
  expect(open).not.toHaveBeenCalled();
});

test("RL-9 from the internet, the lobby needs the mesh's id, and an open mesh an invitation", () => {
  const home = new Household(1, 1);
  const request = { mode: 'request', mesh: home.founder.run.view.mesh.id, expect: null };
  expect(strangerAt(home, { ...request, mesh: null })).toBe('unjoined');
  expect(home.founder.events.filter(({ severity }) => severity === 'warning')).toEqual([]);
  expect(strangerAt(home, request)).toBe('lobby');
  home.must(home.founder, { kind: 'set-admission', admission: 'open' });
  expect(strangerAt(home, request)).toBe('unjoined');
});
