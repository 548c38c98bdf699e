/** This node's part in the colonize role of the mesh: it stays ready to take over, or runs `provision --watch`. */
import { createInterface } from 'node:readline';
import type { Principal } from '#agent/platform/contract/principal.ts';
import type { RunningLoop } from '#agent/platform/control/loops.ts';
import type { Platform } from '#agent/platform/feature.ts';
import type { Problem } from '#agent/platform/health/health.ts';
import { selfCommand } from '#agent/platform/host/self-command.ts';
import { COLONIZE } from '#agent/platform/peers/colonize-skill.ts';
import { type RootUnit, startRootUnit } from '#agent/platform/workloads/root-unit.ts';
import { advise, inTerminal } from '#core/errors/advice.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault, ignoreFault } from '#core/errors/fault.ts';
import { buildIdentity } from '#core/node/build-identity.ts';
import { SECOND } from '#core/time/time.ts';
import { keyLineOf } from '#provisioner/watch/card-proof.ts';
import type { NodeView } from '#mesh/node/state/views.ts';
import { type Installing, requestInstallation } from '../netboot/confirm.ts';
import type { NetbootServer } from '../netboot/server.ts';
import {
  type Architecture,
  ARCHITECTURES,
  type Assignment,
  assignment,
  candidatesOf,
  CONFIRMED_HOSTS,
  confirmsProven,
  holderOf,
  hostKeyFingerprint,
  type KeyPair,
  machineView,
  proofKey,
  READY_SKILL,
  ROLE_KEY,
  type RoleActivity,
  type RoleView,
  type WantedRole,
} from '../public/assignment.ts';
import { witnessConfirmations } from '../public/confirmation.ts';
import { isOwn, Materials } from './materials.ts';
import { exposureOf, keyHoldersOf, recordKeyHolders } from './key-holders.ts';
import { exposedLineProblem, machineProblems, REPLACE_LINE } from './problems.ts';
import { requestConfirmation, requestRole } from './requests.ts';
import { type Machine, WatchLog } from './watch-log.ts';
import { ASK_PASSWORD, SUDO_SECRET, usesSecret } from './options.ts';
import type { Consequence, NodeChange } from '#agent/platform/health/consequence.ts';
import { keyLineConsequences, roleConsequences } from './consequences.ts';

const CHECK_MS = 5 * SECOND;
const FETCH_RETRY_MS = 60 * SECOND;

const keyMissing = (): Fault =>
  new Fault(ERROR_CODE.colonizeRoleRefused, 'no reachable node has the SSH key of the colonize role', {
    next: inTerminal('Start a voter, or make a new key with `robonet colonize on --new-key`.'),
  });

/** The running provisioner, and what it was started with. */
interface Watcher {
  readonly unit: RootUnit;
  readonly revision: number;
  readonly password: string;
  /** Whether the key line counts as a proof. */
  readonly trustsLine: boolean;
  failure?: Error;
}

export class MeshRole {
  readonly materials: Materials;
  readonly #platform: Platform;
  readonly #announce: (skills: readonly string[]) => void;
  readonly #loop: RunningLoop;
  #watcher: Watcher | undefined;
  #netboot: NetbootServer | undefined;
  readonly #log = new WatchLog();
  #confirmedHosts: { readonly text: string; readonly path: string } | undefined;
  #fetched = { revision: 0, at: 0 };

  constructor(platform: Platform, announce: (skills: readonly string[]) => void) {
    this.#platform = platform;
    this.#announce = announce;
    this.materials = new Materials(platform);
    const wakeOn = [(wake: () => void) => platform.store.onChange('approved/', wake)];
    this.#loop = platform.loop('provisioning new machines', { every: CHECK_MS, wakeOn, startNow: true }, () =>
      this.#reconcile(),
    );
  }

  request(role: WantedRole | null): Promise<string> {
    return requestRole(this.#platform, this.materials, this.#role(), role);
  }

  requestConfirmation(hostKey: string, by: Principal): Promise<string> {
    this.#confirmingRole();
    return requestConfirmation(this.#platform, hostKey, by);
  }

  /** Returns the key line from this node, or else from another that has the key. That node checks `by` itself. */
  async keyLine(by: Principal): Promise<string> {
    const role = this.#confirmingRole();
    const exposure = exposureOf(this.#platform, role);
    if (exposure !== undefined)
      throw new Fault(ERROR_CODE.colonizeRoleRefused, exposure, {
        next: advise`To get a new line, run ${REPLACE_LINE}.`,
      });
    let failure: unknown = keyMissing();
    if (this.materials.keyOf(role.publicKey) !== undefined) return this.ownKeyLine();
    for (const { aid } of this.#sources(role)) {
      try {
        return (await this.#platform.as(by).rpc.call(aid, 'onboarding.own-key-line', {})).line;
      } catch (error) {
        failure = error;
      }
    }
    throw failure;
  }

  ownKeyLine(): string {
    const key = this.materials.keyOf(this.#confirmingRole().publicKey);
    if (key === undefined) throw keyMissing();
    return keyLineOf(key);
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
      node: members.get(role.node) === undefined ? holder?.aid : role.node,
      ...(role.netboot && { netboot: role.netboot, netbootObstacle, pcs }),
      holder: activity?.revision === role.revision ? (holder?.name ?? null) : null,
      standbys: standbys.map(({ name }) => name),
      options: role.options,
      publicKey: role.publicKey,
      confirmsProven: confirmsProven(role),
      machines: activity?.machines ?? [],
      architectures: activity?.architectures ?? [],
      reports: activity?.reports ?? [],
    };
  }

  activity(): RoleActivity {
    return {
      revision: this.#watcher?.failure === undefined ? (this.#watcher?.revision ?? null) : null,
      architectures: ARCHITECTURES.filter((arch) => this.materials.has(arch)),
      reports: [...this.#log.reports],
      machines: this.#machines().map((machine) => machineView.parse(machine)),
      netbootObstacle: this.#netboot ? this.#netboot.obstacle : 'it is starting',
      pcs: this.#netboot?.pcs.views() ?? [],
    };
  }

  problems(): readonly Problem[] {
    const role = this.#role();
    const exposure = role !== undefined && confirmsProven(role) ? exposureOf(this.#platform, role) : undefined;
    return [
      ...(exposure === undefined ? [] : [exposedLineProblem(exposure)]),
      ...machineProblems(this.#platform, this.#machines()),
      ...(this.#netboot?.pcs.problems() ?? []),
    ];
  }

  consequences(node: NodeView, change: NodeChange): readonly Consequence[] {
    const role = this.#role();
    if (role === undefined) return [];
    const holders = this.#trustsLine(role) ? keyHoldersOf(this.#platform, role) : [];
    return [
      ...roleConsequences(role, this.#platform.members.list(), node, change),
      ...keyLineConsequences(holders, node, change),
    ];
  }

  keyFor(aid: string): KeyPair | null {
    const role = this.#role();
    return role !== undefined && this.#isCandidate(role, aid) ? (this.materials.keyOf(role.publicKey) ?? null) : null;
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

  /** Returns the role, or throws if its approval does not cover the confirming of machines. */
  #confirmingRole(): Assignment {
    const role = this.#role();
    if (role !== undefined && confirmsProven(role)) return role;
    throw new Fault(ERROR_CODE.colonizeRoleRefused, 'no node is set up to confirm new machines', {
      next: inTerminal('Run `robonet colonize on -- --policy prepared --user USER --ask-sudo-password`.'),
    });
  }

  #trustsLine(role: Assignment): boolean {
    return confirmsProven(role) && exposureOf(this.#platform, role) === undefined;
  }

  /** The other online nodes that may have the SSH key and the agents. */
  #sources(role: Assignment): readonly NodeView[] {
    const online = this.#platform.members.list().filter(({ self, liveness }) => !self && liveness === 'up');
    return online.filter(({ aid }) => aid === role.origin || this.#isCandidate(role, aid));
  }

  #machines(): readonly Machine[] {
    const { clock, members } = this.#platform;
    const isMember = (host: string): boolean =>
      members.list().some(({ address, liveness }) => liveness === 'up' && address?.startsWith(`${host}:`) === true);
    if (this.#watcher === undefined) return [];
    const machines = this.#log.machines(clock.mono(), isMember);
    if (this.#watcher.trustsLine) return machines;
    const text = 'it accepts the SSH key, but the present key line is no proof';
    return machines.map((machine) => (machine.state === 'listed' ? { ...machine, text } : machine));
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
    // Without a quorum the records wait for a later round. No node can be removed meanwhile.
    await recordKeyHolders(this.#platform, role).catch(ignoreFault);
    if (members.self().voter) await witnessConfirmations(this.#platform, role).catch(ignoreFault);
    const password = await this.#passwordFor(role);
    if (password === undefined) {
      await this.#stopWatcher();
      this.#announce([]);
      if (holderOf(role, members.list())?.self === false) return;
      throw new Error(`this node cannot read the sudo password; run \`robonet colonize on\` with ${ASK_PASSWORD}`);
    }
    const sources = this.#sources(role);
    const key = await this.#fetchKey(role, sources);
    if (role.revision !== this.#fetched.revision || clock.mono() - this.#fetched.at > FETCH_RETRY_MS) {
      for (const arch of ARCHITECTURES) await this.#fetchAgent(arch, role, sources);
      this.#fetched = { revision: role.revision, at: clock.mono() };
    }
    if (this.#watcher === undefined) this.#announce([READY_SKILL]);
    const isHolder = holderOf(role, members.list())?.self === true;
    const failure = this.#watcher?.failure;
    const isCurrent =
      this.#watcher?.revision === role.revision &&
      this.#watcher.password === password &&
      this.#watcher.trustsLine === this.#trustsLine(role);
    if (!isHolder || failure !== undefined || !isCurrent) await this.#stopWatcher();
    if (isHolder) this.#writeConfirmedHosts();
    if (isHolder && this.#watcher === undefined) await this.#startWatcher(role, key, password);
    this.#announce(isHolder && failure === undefined ? [READY_SKILL, COLONIZE] : [READY_SKILL]);
    await this.#recordProofs();
    if (failure !== undefined) throw failure;
  }

  /** Returns the role's sudo password: empty if the role uses none, and undefined if this node cannot read it. */
  async #passwordFor({ options }: Assignment): Promise<string | undefined> {
    if (!usesSecret(options)) return '';
    return (await this.#platform.use('secrets')).read(SUDO_SECRET, 'colonize', { allowStale: true }).catch(ignoreFault);
  }

  async #fetchKey({ publicKey }: Assignment, sources: readonly NodeView[]): Promise<KeyPair> {
    let key: KeyPair | null | undefined = this.materials.keyOf(publicKey);
    for (const { aid } of sources)
      if (key?.public !== publicKey) key = await this.#platform.rpc.call(aid, 'onboarding.key', {}).catch(ignoreFault);
    if (key?.public !== publicKey) throw keyMissing();
    this.materials.useKey(key);
    return key;
  }

  /** Records the members that have proved themselves, which confirms them. */
  async #recordProofs(): Promise<void> {
    const { store, members } = this.#platform;
    for (const fingerprint of this.#log.unrecorded) {
      await store.put(proofKey(members.self().aid, fingerprint), true);
      this.#log.markConfirmed(fingerprint);
    }
  }

  /** Writes the confirmed host keys to the file that the provisioner reads before each scan, and returns its path. */
  #writeConfirmedHosts(): string {
    const { entries } = this.#platform.store.at(CONFIRMED_HOSTS, hostKeyFingerprint).local.list('');
    const text = entries.map(({ value }) => `${value}\n`).join('');
    if (this.#confirmedHosts?.text !== text)
      this.#confirmedHosts = { text, path: this.materials.writePrivate('confirmed-hosts', text) };
    return this.#confirmedHosts.path;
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

  async #startWatcher(role: Assignment & { readonly revision: number }, key: KeyPair, password: string): Promise<void> {
    const { options, publicKey, revision } = role;
    const { materials } = this;
    for (const arch of ARCHITECTURES) await materials.packIfOwn(arch);
    const trustsLine = this.#trustsLine(role);
    const proofs = [
      ...(trustsLine ? ['--card-key', materials.writePrivate('id_ed25519.line', keyLineOf(key))] : []),
      ...['--confirmed-hosts', this.#writeConfirmedHosts()],
    ];
    const command = [
      ...[
        '/usr/bin/env',
        'ROBONET_COLONIZE_ROLE=1',
        'ROBONET_PROGRAM=provision',
        `HOME=${this.#platform.directory}`,
        ...selfCommand(),
      ],
      ...['--watch', '--json', '--no-escrow', '--agents', materials.agentsFolder],
      ...['--identity', materials.writePrivate('id_ed25519', key.private), '--remove-key', publicKey],
      ...(confirmsProven(role) ? proofs : []),
      ...options,
    ];
    const unit = await startRootUnit(command);
    unit.child.stdin?.end(password);
    this.#watcher = { unit, revision, password, trustsLine };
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
    this.#log.dropUnfinished();
  }

  #report(line: string): void {
    const text = this.#log.add(line, this.#platform.clock.mono());
    if (text !== undefined) this.#platform.log('info', `colonize: ${text}`);
    if (this.#log.unrecorded.length > 0) this.#loop.wake();
  }
}
