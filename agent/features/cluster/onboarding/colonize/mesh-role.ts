/** This node's part in the colonize role of the mesh: it stays ready to take over, or runs `provision --watch`. */
import { createInterface } from 'node:readline';
import type { Principal } from '#agent/platform/contract/principal.ts';
import type { RunningLoop } from '#agent/platform/control/loops.ts';
import type { Platform } from '#agent/platform/feature.ts';
import type { Problem } from '#agent/platform/health/health.ts';
import { selfCommand } from '#agent/platform/host/self-command.ts';
import { COLONIZE } from '#agent/platform/peers/colonize-skill.ts';
import { type RootUnit, startRootUnit } from '#agent/platform/workloads/root-unit.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault, ignoreFault } from '#core/errors/fault.ts';
import { buildIdentity } from '#core/node/build-identity.ts';
import { SECOND } from '#core/time/time.ts';
import type { NodeView } from '#mesh/node/state/views.ts';
import { type Installing, requestInstallation } from '../netboot/confirm.ts';
import { releasesOf } from '../netboot/release-copy.ts';
import type { NetbootServer } from '../netboot/server.ts';
import {
  adoptionKey,
  type Architecture,
  ARCHITECTURES,
  type Assignment,
  assignment,
  candidatesOf,
  holderOf,
  type KeyPair,
  READY_SKILL,
  ROLE_KEY,
  type RoleActivity,
  type RoleView,
  type WantedRole,
} from './assignment.ts';
import { isOwn, Materials } from './materials.ts';
import { WatchLog } from './watch-log.ts';
import { ASK_PASSWORD, SUDO_SECRET, usesSecret } from './sudo-password.ts';
import type { Consequence, NodeChange } from '#agent/platform/health/consequence.ts';
import { roleConsequences } from './consequences.ts';

const CHECK_MS = 5 * SECOND;
const FETCH_RETRY_MS = 60 * SECOND;

export class MeshRole {
  readonly materials: Materials;
  readonly #platform: Platform;
  readonly #announce: (skills: readonly string[]) => void;
  readonly #loop: RunningLoop;
  #watcher:
    | { readonly unit: RootUnit; readonly revision: number; readonly password: string; failure?: Error }
    | undefined;
  #netboot: NetbootServer | undefined;
  readonly #log = new WatchLog();
  #fetched = { revision: 0, at: 0 };

  constructor(platform: Platform, announce: (skills: readonly string[]) => void) {
    this.#platform = platform;
    this.#announce = announce;
    this.materials = new Materials(platform);
    const wakeOn = [(wake: () => void) => platform.store.onChange(ROLE_KEY, wake)];
    this.#loop = platform.loop('provisioning new machines', { every: CHECK_MS, wakeOn, startNow: true }, () =>
      this.#reconcile(),
    );
  }

  /**
   * Requests that the role be assigned, or ended with null, and returns the request's ID. An existing SSH key is kept,
   * so that SD cards that were written earlier still work.
   */
  async request(role: WantedRole | null): Promise<string> {
    const { store, members } = this.#platform;
    if (role === null)
      return (await store.requestApproval({ writes: [{ kind: 'delete', key: ROLE_KEY }] }, 'colonize off')).request;
    const publicKey = this.#role()?.publicKey ?? (await this.materials.ensureKey()).public;
    const value: Assignment = {
      node: members.find(role.node).aid,
      origin: members.self().aid,
      options: role.options,
      publicKey,
      confirms: role.options.includes('--verify'),
    };
    if (role.netboot !== undefined) {
      const release = role.netboot.release ?? (await releasesOf(this.#platform)).knownUrl();
      value.netboot = { release, installsEmpty: role.netboot.installsEmpty === true };
    }
    return (await store.requestApproval({ writes: [{ kind: 'put', key: ROLE_KEY, value }] }, 'colonize on')).request;
  }

  async requestInstallation(installing: Installing, by: Principal): Promise<string> {
    const role = this.#role();
    const holders = role ? candidatesOf(role, this.#platform.members.list()).map(({ aid }) => aid) : [];
    return requestInstallation(this.#platform, installing, { pcs: (await this.view())?.pcs ?? [], holders, by });
  }

  async view(): Promise<RoleView | null> {
    const { members, rpc } = this.#platform;
    const role = this.#role();
    if (role === undefined) return null;
    const holder = holderOf(role, members.list());
    const activity = holder && (await rpc.call(holder.aid, 'onboarding.activity', {}).catch(ignoreFault));
    const standbys = candidatesOf(role, members.list()).filter(
      ({ aid, self, liveness, capabilities }) =>
        aid !== holder?.aid && (self || liveness === 'up') && capabilities?.skills.includes(READY_SKILL) === true,
    );
    const { netbootObstacle = 'no node has taken the role', pcs = [] } = activity ?? {};
    return {
      node: role.node,
      ...(role.netboot && { netboot: role.netboot, netbootObstacle, pcs }),
      holder: activity?.revision === role.revision ? (holder?.name ?? null) : null,
      standbys: standbys.map(({ name }) => name),
      options: role.options,
      publicKey: role.publicKey,
      architectures: activity?.architectures ?? [],
      reports: activity?.reports ?? [],
    };
  }

  activity(): RoleActivity {
    return {
      revision: this.#watcher?.failure === undefined ? (this.#watcher?.revision ?? null) : null,
      architectures: ARCHITECTURES.filter((arch) => this.materials.has(arch)),
      reports: [...this.#log.reports],
      netbootObstacle: this.#netboot ? this.#netboot.obstacle : 'it is starting',
      pcs: this.#netboot?.pcs.views() ?? [],
    };
  }

  problems(): readonly Problem[] {
    const { clock, members } = this.#platform;
    const isMember = (host: string): boolean =>
      members.list().some(({ address, liveness }) => liveness === 'up' && address?.startsWith(`${host}:`) === true);
    const failures = this.#watcher === undefined ? [] : this.#log.problems(clock.mono(), isMember);
    return [...failures, ...(this.#netboot?.pcs.problems() ?? [])];
  }

  consequences(node: NodeView, change: NodeChange): readonly Consequence[] {
    const role = this.#role();
    return role === undefined ? [] : roleConsequences(role, this.#platform.members.list(), node, change);
  }

  keyFor(aid: string): KeyPair | null {
    const role = this.#role();
    return role !== undefined && this.#isCandidate(role, aid) ? (this.materials.key ?? null) : null;
  }

  async stop(): Promise<void> {
    this.#loop.stop();
    await this.#loop.ended;
    await this.#netboot?.stop();
    await this.#stopWatcher();
  }

  #role(): (Assignment & { readonly revision: number }) | undefined {
    const entry = this.#platform.store.local.get(ROLE_KEY);
    return entry && { ...assignment.parse(entry.value), revision: entry.revision };
  }

  #isCandidate(role: Assignment, aid: string): boolean {
    return candidatesOf(role, this.#platform.members.list()).some((node) => node.aid === aid);
  }

  async #reconcileNetboot(): Promise<void> {
    const role = this.#role();
    const isWanted = role?.netboot !== undefined && holderOf(role, this.#platform.members.list())?.self === true;
    if (isWanted && this.#netboot?.revision === role.revision) return;
    await this.#netboot?.stop();
    if (role?.netboot === undefined) this.#netboot?.removeFiles();
    this.#netboot = undefined;
    if (!isWanted || role.netboot === undefined) return;
    const module = await import('../netboot/server.ts');
    this.#netboot = new module.NetbootServer(this.#platform, role.netboot, role.revision);
  }

  async #reconcile(): Promise<void> {
    await this.#reconcileNetboot();
    const { members, clock } = this.#platform;
    const role = this.#role();
    if (role === undefined || !this.#isCandidate(role, members.self().aid)) {
      await this.#stopWatcher();
      return this.#announce([]);
    }
    const password = await this.#passwordFor(role);
    if (password === undefined) {
      await this.#stopWatcher();
      this.#announce([]);
      if (holderOf(role, members.list())?.self === false) return;
      throw new Error(`this node cannot read the sudo password; run \`robonet colonize on\` with ${ASK_PASSWORD}`);
    }
    const sources = members
      .list()
      .filter(
        ({ aid, self, liveness }) =>
          !self && liveness === 'up' && (aid === role.origin || this.#isCandidate(role, aid)),
      );
    await this.#fetchKey(role, sources);
    if (role.revision !== this.#fetched.revision || clock.mono() - this.#fetched.at > FETCH_RETRY_MS) {
      for (const arch of ARCHITECTURES) await this.#fetchAgent(arch, role, sources);
      this.#fetched = { revision: role.revision, at: clock.mono() };
    }
    if (this.#watcher === undefined) this.#announce([READY_SKILL]);
    const isHolder = holderOf(role, members.list())?.self === true;
    const failure = this.#watcher?.failure;
    const isCurrent = this.#watcher?.revision === role.revision && this.#watcher.password === password;
    if (!isHolder || failure !== undefined || !isCurrent) await this.#stopWatcher();
    if (isHolder && this.#watcher === undefined) await this.#startWatcher(role, role.revision, password);
    this.#announce(isHolder && failure === undefined ? [READY_SKILL, COLONIZE] : [READY_SKILL]);
    for (const fingerprint of this.#log.joined) {
      if (role.confirms === true) await this.#platform.store.put(adoptionKey(members.self().aid, fingerprint), true);
      this.#log.joined.delete(fingerprint);
    }
    if (failure !== undefined) throw failure;
  }

  /** Returns the role's sudo password: empty if the role uses none, and undefined if this node cannot read it. */
  async #passwordFor({ options }: Assignment): Promise<string | undefined> {
    if (!usesSecret(options)) return '';
    return (await this.#platform.use('secrets')).read(SUDO_SECRET, 'colonize', { allowStale: true }).catch(ignoreFault);
  }

  async #fetchKey({ publicKey }: Assignment, sources: readonly NodeView[]): Promise<void> {
    if (this.materials.key?.public === publicKey) return;
    for (const { aid } of sources) {
      const key = await this.#platform.rpc.call(aid, 'onboarding.key', {}).catch(ignoreFault);
      if (key?.public === publicKey) return this.materials.saveKey(key);
    }
    throw new Fault(ERROR_CODE.colonizeRoleRefused, 'no reachable node has the SSH key of the colonize role', {
      next: 'For a new key, run `robonet colonize off` and then `robonet colonize on`.',
    });
  }

  /**
   * Fetches the agent for an architecture from another node. It prefers a node of that architecture, which has the
   * current agent, and then the origin, whose copy is the newest.
   */
  async #fetchAgent(
    arch: Architecture,
    { origin, revision }: Assignment & { readonly revision: number },
    sources: readonly NodeView[],
  ): Promise<void> {
    const { streams, signal } = this.#platform;
    const stamp = `${buildIdentity.build} ${String(revision)}`;
    if (isOwn(arch) || this.materials.isFrom(arch, stamp)) return;
    const native = sources.filter(({ capabilities }) => capabilities?.arch === arch);
    const ordered = [
      ...native,
      ...sources.filter(({ aid }) => aid === origin),
      ...(this.materials.has(arch) ? [] : sources),
    ];
    for (const { aid } of new Set(ordered)) {
      const theirs = await this.#platform.rpc.call(aid, 'onboarding.activity', {}).catch(ignoreFault);
      if (theirs?.architectures.includes(arch) !== true) continue;
      await this.materials
        .write(arch, streams.open(aid, 'onboarding.agent', { arch }, { signal }), stamp)
        .catch(ignoreFault);
      if (this.materials.isFrom(arch, stamp)) return;
    }
  }

  async #startWatcher({ options, publicKey }: Assignment, revision: number, password: string): Promise<void> {
    const { materials } = this;
    for (const arch of ARCHITECTURES) await materials.packIfOwn(arch);
    const command = [
      ...[
        '/usr/bin/env',
        'ROBONET_COLONIZE_ROLE=1',
        'ROBONET_PROGRAM=provision',
        `HOME=${this.#platform.directory}`,
        ...selfCommand(),
      ],
      ...['--watch', '--json', '--no-escrow', '--agents', materials.agentsFolder],
      ...['--identity', materials.writeIdentity(), '--remove-key', publicKey],
      ...options,
    ];
    const unit = await startRootUnit(command);
    unit.child.stdin?.end(password);
    this.#watcher = { unit, revision, password };
    createInterface({ input: unit.child.stdout }).on('line', (line) => this.#report(line));
    void unit.ended.then((error = new Error('the provisioner has exited')) => {
      if (this.#watcher?.unit !== unit) return;
      this.#watcher.failure = error;
      this.#report(error.message);
    });
  }

  async #stopWatcher(): Promise<void> {
    const unit = this.#watcher?.unit;
    this.#watcher = undefined;
    unit?.child.stop();
    await unit?.ended;
  }

  #report(line: string): void {
    const text = this.#log.add(line, this.#platform.clock.mono());
    if (text !== undefined) this.#platform.log('info', `colonize: ${text}`);
  }
}
