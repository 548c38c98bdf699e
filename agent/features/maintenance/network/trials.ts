/** Tries new settings on this node. The node decides alone, because it may be cut off. */
import { Mutex } from 'async-mutex';
import { randomUUID } from 'node:crypto';
import type { Platform } from '#agent/platform/feature.ts';
import { isRemote } from '#agent/platform/peers/remote.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import type { NetworkCalls, Probe } from './model/calls.ts';
import { refusal } from './model/errors.ts';
import { noteFixed } from './fixed-links.ts';
import { NETWORK_LIMITS as LIMITS } from './model/limits.ts';
import { NETWORK } from './port.ts';
import type { Change, Trial } from './model/schemas.ts';
import { hostOf, type Setting, settingOf } from './model/settings.ts';
import { type Reach, rescueVerdict, type Verdict, verdictOf } from './model/verdict.ts';

export class Trials {
  readonly #platform: Platform;
  readonly #network: NetworkCalls;
  readonly #oneStart = new Mutex();
  /**
   * The trial that this agent is running, or that the system could not begin. If undefined, the system's record
   * applies.
   */
  #own: Trial | undefined;

  constructor(platform: Platform) {
    this.#platform = platform;
    this.#network = platform.machine.use(NETWORK);
  }

  async last(): Promise<Trial | null> {
    return this.#own ?? this.#network.lastTrial();
  }

  /** Throws what `start` would refuse, and changes nothing. An open trial only delays a change, and distorts the checks. */
  check(change: Change): Promise<void> {
    return this.#oneStart.runExclusive(async () => {
      if (change.kind === 'add-wifi' || (await this.last())?.state === 'open') return;
      const { name } = this.#platform.members.self();
      const reach = await this.#reach(this.#peers(), []);
      await this.#check(name, settingOf(name, change, reach.state, undefined), reach);
    });
  }

  /** Starts a trial of the change, and returns before the network changes. Repeating an ID does nothing. */
  start(id: string, change: Change, password: string | undefined): Promise<void> {
    return this.#oneStart.runExclusive(async () => {
      const { members, log } = this.#platform;
      const { name } = members.self();
      const last = await this.last();
      if (last?.id === id) return;
      if (last?.state === 'open') throw refusal(`${name} is still testing another change`, 'Wait a few minutes.');
      const before = await this.#reach(this.#peers(), await this.#dependentDevices());
      const setting = settingOf(name, change, before.state, password);
      await this.#check(name, setting, before);
      this.#run(id, setting, before, verdictOf).catch((error: unknown) => {
        log('warning', `the system will revert the network settings: ${messageOf(error)}`);
      });
    });
  }

  /**
   * Tries DHCP on an interface, and keeps it only if it leads to another gateway. Returns the outcome if it was kept,
   * or else undefined.
   */
  async tryDhcp(link: string, before: Probe): Promise<string | undefined> {
    const id = randomUUID();
    await this.#oneStart.runExclusive(async () => {
      if ((await this.last())?.state === 'open') return;
      await this.#run(id, { kind: 'address', interface: link, fixed: null }, { ...before, peers: [] }, rescueVerdict);
    });
    const last = await this.last();
    return last?.id === id && last.state === 'kept' ? last.text : undefined;
  }

  /**
   * Returns the identities of the nodes that must stay reachable. Leaves out remote devices, which are often offline;
   * on a remote device, only the voters count, since its only lasting links are to them.
   */
  #peers(): readonly string[] {
    const { members } = this.#platform;
    const others = members.online().filter((each) => !each.self && !isRemote(each));
    return others.filter(({ voter }) => voter || !isRemote(members.self())).map(({ aid }) => aid);
  }

  /** The names of the remote devices that have no other way into the mesh. */
  async #dependentDevices(): Promise<readonly string[]> {
    const platform = this.#platform;
    const items = await platform.inventory([{ node: platform.members.self().aid, change: 'readdress' }]);
    const relayed = items.filter(({ kind }) => kind === 'relay');
    const devices = platform.members.online().filter(isRemote);
    return devices.map(({ name }) => name).filter((device) => relayed.some(({ name }) => name === device));
  }

  async #check(node: string, setting: Setting, { state, routed, peers }: Reach): Promise<void> {
    if (setting.kind !== 'add-wifi' && routed.length === 0 && peers.length === 0)
      throw refusal(
        `${node} reaches no gateway and no other node, so it could not tell whether the change cuts it off`,
        'Connect it to a router, or add a second node.',
      );
    if (setting.kind !== 'address' || setting.fixed === null) return;
    const host = hostOf(setting.fixed.address);
    const link = state.interfaces.find(({ name }) => name === setting.interface);
    const isOwn = link?.addresses.map(hostOf).includes(host) === true;
    if (!isOwn && (await this.#network.isTaken(setting.interface, host)))
      throw refusal(`the address ${host} is in use`, 'Choose a free address outside the DHCP range of the router.');
  }

  async #run(id: string, setting: Setting, before: Reach, judge: typeof verdictOf): Promise<void> {
    this.#own = { id, state: 'open', text: '' };
    let unbegun: Trial | undefined;
    try {
      const { kind, text } = await this.#try(id, setting, before, judge).catch((error: unknown): Verdict => ({
        kind: 'fails',
        text: messageOf(error),
      }));
      if (kind !== 'fails' && setting.kind === 'address')
        noteFixed(this.#platform.state, setting.interface, setting.fixed !== null);
      await (kind === 'fails' ? this.#network.revert(text) : this.#network.keep(text));
      if ((await this.#network.lastTrial())?.id !== id) unbegun = { id, state: 'reverted', text };
    } finally {
      this.#own = unbegun;
    }
  }

  async #try(id: string, setting: Setting, before: Reach, judge: typeof verdictOf): Promise<Verdict> {
    const { members, signal } = this.#platform;
    const peers = members.list().flatMap(({ self, name, aid }) => (!self && before.peers.includes(name) ? aid : []));
    const seen = new Set(before.state.wifi?.inRange);
    await this.#network.begin(id, setting);
    const begunAt = systemClock.mono();
    const { devices = [] } = before;
    const hasRemoteLink = isRemote(members.self()) || devices.length > 0;
    const trialMs = hasRemoteLink ? LIMITS.remoteTrialMs : LIMITS.trialMs;
    let hasPassed = false;
    for (;;) {
      await systemClock.sleep(LIMITS.checkMs, { signal });
      const elapsedMs = systemClock.mono() - begunAt;
      const after = await this.#reach(peers, devices);
      for (const name of after.state.wifi?.inRange ?? []) seen.add(name);
      const verdict = judge(setting, before, after, seen);
      const passes = verdict.kind === 'works' || (verdict.kind === 'untested' && elapsedMs >= LIMITS.scanMs);
      if (passes ? hasPassed : elapsedMs >= trialMs) return verdict;
      hasPassed = passes;
    }
  }

  /**
   * Probes the network, and pings the given nodes. `peers` are identities, and `devices` are the names of remote
   * devices.
   */
  async #reach(peers: readonly string[], devices: readonly string[]): Promise<Reach> {
    const deviceIds = this.#platform.members.list().flatMap(({ aid, name }) => (devices.includes(name) ? aid : []));
    const [probe, answeringPeers, answeringDevices] = await Promise.all([
      this.#network.probe(),
      this.#answering(peers),
      this.#answering(deviceIds),
    ]);
    return { ...probe, peers: answeringPeers, devices: answeringDevices };
  }

  /** Returns the names of the given nodes that respond to a ping. */
  async #answering(peers: readonly string[]): Promise<readonly string[]> {
    const { node, members } = this.#platform;
    const answering = peers.map(async (aid) => {
      const ping = node.ping(aid).then(
        () => true,
        () => false,
      );
      const answers = await Promise.race([ping, systemClock.sleep(LIMITS.checkMs, { ref: false })]);
      return answers === true ? (members.get(aid)?.name ?? []) : [];
    });
    return (await Promise.all(answering)).flat();
  }
}
