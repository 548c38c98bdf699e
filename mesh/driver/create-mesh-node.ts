/** Assembles a running node from its lifecycle and the services on top: store, streams, topics, approvals and federation. */
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import type { Millis } from '#core/time/time.ts';
import { NodeStore } from '#mesh/driver/store/node-store.ts';
import { Streams } from '#mesh/driver/streams/streams.ts';
import { Topics } from '#mesh/driver/streams/topics.ts';
import { type IdentityDocument, identityDocument, type IdentityParts } from '#mesh/hcth/identity-document.ts';
import type { NextKeyPlace } from '#mesh/hcth/identity-file.ts';
import type { CommandView } from '#mesh/ledger/command-view.ts';
import type { PolicyView } from '#mesh/ledger/policy-view.ts';
import { parseAddress } from '#mesh/membership/address-policy.ts';
import type { HealReport } from '#mesh/node/log/heal-report.ts';
import type { Command, SelfFacts, SwarmInput } from '#mesh/node/state/step.ts';
import type {
  EventRecord,
  FoundOptions,
  JoinOptions,
  NodeView,
  OwnStatusView,
  StatusView,
} from '#mesh/node/state/views.ts';
import type { Access } from '#mesh/trust/rights.ts';
import { bytesMethod, type RpcMethod } from '#mesh/wire/rpc-method.ts';
import type { Restriction } from '#mesh/node/state/traffic.ts';
import { type Approvals, createApprovals } from './approvals.ts';
import type { BorderKeeper } from './border-keeper.ts';
import { changeKey, type Rotated } from './change-key.ts';
import { createFederation } from './create-federation.ts';
import { createCredentials, type Credentials } from './credentials.ts';
import type { EffectLoop } from './effect-loop.ts';
import { type Environment, environmentOf } from './environment.ts';
import type { Federation } from './federation.ts';
import type { IdentityKeeper, NextKeyWhere } from './identity-keeper.ts';
import { MeshCommands } from './mesh-commands.ts';
import type { MeshNodeOptions } from './mesh-node-options.ts';
import type { AddressHint, MeshNode, RotationOrder } from './mesh-node.ts';
import { NodeLifecycle } from './node-lifecycle.ts';
import { OperatorGateway, type OperatorHandler } from './operator/gateway.ts';
import type { PortAnswer } from './port-probe.ts';
import { createDeviceKeys, type DeviceKeys } from './device-keys.ts';
import type { Supposition, VoterForecast } from '#mesh/node/voters/voter-forecast.ts';

/** Creates a mesh node, which does nothing until `start` is called. */
export function createMeshNode(options: MeshNodeOptions): MeshNode {
  return new RunningNode(options);
}

class RunningNode extends MeshCommands implements MeshNode {
  readonly #env: Environment;
  readonly #lifecycle: NodeLifecycle;
  readonly #loop: EffectLoop;
  readonly #border: BorderKeeper;
  readonly #operators: OperatorGateway;
  readonly federation: Federation;
  readonly approvals: Approvals = createApprovals((command) => this.command(command));
  readonly credentials: Credentials;
  readonly streams: Streams;
  readonly topics: Topics;
  readonly store: NodeStore;
  readonly keys: DeviceKeys;

  constructor(options: MeshNodeOptions) {
    super();
    const env = environmentOf(options);
    const lifecycle = new NodeLifecycle(env, {
      onStep: (swarm) => this.store.observe(swarm),
      onTurnEnd: () => {
        this.#border.look();
        this.#operators.closeRevoked();
      },
      onClose: () => {
        this.#border.close();
        this.store.close();
        this.#operators.close();
      },
    });
    this.#env = env;
    this.#lifecycle = lifecycle;
    this.#loop = lifecycle.loop;
    this.#operators = new OperatorGateway({ crypto: env.crypto, entropy: env.entropy, swarm: () => this.#loop.swarm });
    this.credentials = createCredentials(env.crypto, () => this.#loop.swarm);
    this.#loop.pool.operators = this.#operators;
    this.store = new NodeStore({
      crypto: this.#env.crypto,
      entropy: this.#env.entropy,
      request: (request, keyId) => this.command({ kind: 'store', request, keyId }),
      requestApproval: async (words, reason, unattended) =>
        (await this.act('store-write', words, [], reason, unattended)).request ?? '',
      phaseOf: (request) => this.highRiskRequest(request).phase,
    });
    this.keys = createDeviceKeys(
      env.crypto,
      () => this.#loop.swarm,
      (command) => this.command(command),
    );
    this.streams = new Streams({
      ask: this.ask.bind(this),
      serve: this.serve.bind(this),
      dialBulk: this.#loop.pool.dialBulk,
      bulkHostOf: (aid) => this.#loop.swarm?.unlimitedHost(aid) ?? null,
      listeningPort: () => this.port,
      findMember: (who) => this.#loop.swarm?.findMember(who),
      isRemote: (aid) => this.#loop.swarm?.isRemoteLink(aid) === true,
      onMissing: (from, name) => this.monitor?.countInvalid(from, name),
    });
    this.#loop.pool.bulkAcceptor = () => this.streams.carrier.bulkAcceptor();
    this.topics = new Topics(this.streams, () => this.status());
    this.onEvent(({ code, aid }) => {
      if (code === 'RESUMED' && aid !== null) this.streams.linked(aid);
    });
    ({ border: this.#border, federation: this.federation } = createFederation(env, lifecycle, this));
  }

  start(): Promise<void> {
    return this.#lifecycle.start();
  }

  stop(): Promise<void> {
    this.topics.close();
    this.streams.close();
    return this.#lifecycle.stop();
  }

  get port(): number {
    return this.#lifecycle.port;
  }

  get monitor(): MeshNode['monitor'] {
    return this.#loop.swarm?.monitor;
  }

  restrict(restrictions: ReadonlyMap<string, Restriction>): void {
    this.#loop.input({ kind: 'restrict', restrictions });
  }

  async dialAsCopy(host: string, port: number): Promise<void> {
    const { swarm, pool } = this.#loop;
    if (swarm?.membership == null) throw new Fault(ERROR_CODE.notInMesh, 'this node belongs to no mesh');
    const original = { self: swarm.self, ...swarm.membership };
    const { dialAsCopy } = await import('./key-copy.ts');
    await dialAsCopy(this.#env, pool.transport, original, { host, port });
  }

  serveOperators(handler: OperatorHandler): void {
    this.#operators.handler = handler;
  }

  announceSelf(facts: SelfFacts): void {
    this.#lifecycle.announceSelf(facts);
  }

  hint(address: AddressHint): void {
    this.#lifecycle.hint(address);
  }

  listenOn(port: number): Promise<void> {
    return this.#lifecycle.listenOn(port);
  }

  async canDial(aid: string, port: number): Promise<boolean> {
    const host = this.linkedHost(aid);
    return host !== null && this.#loop.pool.probe({ host, port });
  }

  async probePort(text: string): Promise<PortAnswer> {
    const address = parseAddress(text, this.port);
    return address === undefined ? 'unreachable' : this.#loop.pool.probePort(address);
  }

  networkChanged(): void {
    this.#lifecycle.networkChanged();
  }

  recentEvents(limit: number): readonly EventRecord[] {
    return this.#lifecycle.events.recent(limit);
  }

  onEvent(listener: (event: EventRecord) => void): () => void {
    return this.#lifecycle.events.listen(listener);
  }

  status(): StatusView {
    const status = this.#lifecycle.status();
    if (status === undefined) throw new Fault(ERROR_CODE.nodeStopped, 'the node is not running');
    return status;
  }

  ownStatus(): OwnStatusView {
    return this.#loop.swarm?.ownStatus() ?? this.status();
  }

  memberView(aid: string): NodeView | undefined {
    const { swarm } = this.#loop;
    return swarm === null ? this.status().nodes.find((node) => node.aid === aid) : swarm.memberView(aid);
  }

  forecastVoters(supposed: ReadonlyMap<string, Supposition>): VoterForecast {
    return this.#loop.swarm?.forecastVoters(supposed) ?? { voters: [], quorum: 1 };
  }

  leaseMs(): Millis {
    if (this.#loop.offline !== undefined) return 0;
    // Read the clock anew, because the process may have stalled since the event-loop turn began.
    return this.#env.clock.realDelay(this.#loop.swarm?.leaseMs(this.#env.clock.now()) ?? 0);
  }

  linkedHost(aid: string): string | null {
    return this.#loop.swarm?.linkedHost(aid) ?? null;
  }

  softwareOf(aid: string): string | null {
    return this.#loop.swarm?.softwareOf(aid) ?? null;
  }

  async found(options: FoundOptions): Promise<StatusView> {
    if (this.#env.clock.rate !== 1 && options.trustProfile !== 'lab')
      throw new Fault(
        ERROR_CODE.clockRateNeedsLabProfile,
        `clock rate ${this.#env.clock.rate} with the trust profile ${options.trustProfile}`,
      );
    await this.command({ kind: 'found', options });
    return this.status();
  }

  async join(options: JoinOptions): Promise<StatusView> {
    await this.command({ kind: 'join', options });
    return this.status();
  }

  async leave(votersLost = false): Promise<void> {
    await this.command({ kind: 'leave', votersLost });
    await this.#lifecycle.restarting;
  }

  identity(): { readonly rotation: number; readonly nextKey: NextKeyWhere } {
    const keeper = this.#identityKeeper();
    return { rotation: keeper.identity.established.rotations, nextKey: keeper.nextKey };
  }

  async identityDocument(aidOrName: string | null): Promise<IdentityDocument> {
    return identityDocument(await this.#identityParts(aidOrName), this.#env.clock.now().wall);
  }

  async exportNextKey(): Promise<IdentityDocument> {
    const text = this.#identityKeeper().nextKeyText();
    return identityDocument(await this.#identityParts(null), this.#env.clock.now().wall, text);
  }

  async letNextKeyGo(digest: string, place: NextKeyPlace): Promise<void> {
    await this.#identityKeeper().letNextKeyGo(digest, place);
    this.#lifecycle.events.record(
      'NEXT_KEY_AWAY',
      'notice',
      `the next key is no longer on this machine: ${place.how} (${place.place})`,
    );
  }

  async rotate(order: RotationOrder): Promise<Rotated> {
    await this.#lifecycle.restarting;
    this.#lifecycle.requireDisk();
    const keeper = this.#identityKeeper();
    if (this.#loop.swarm === null) throw new Fault(ERROR_CODE.nodeStopped, 'the node is not running');
    const owner = {
      keeper,
      swarm: this.#loop.swarm,
      state: this.#lifecycle.storage.state,
      status: () => this.status(),
      event: this.#lifecycle.events.record.bind(this.#lifecycle.events),
      input: (input: SwarmInput) => this.#loop.input(input),
      restart: async () => {
        this.#lifecycle.restart(0, 'start', null);
        await this.#lifecycle.restarting;
      },
      tryPeers: (peers: readonly string[]) => this.#lifecycle.tryPeers(peers),
    };
    return changeKey(owner, order);
  }

  async #identityParts(aidOrName: string | null): Promise<IdentityParts> {
    if (this.status().mesh !== null) return this.command<IdentityParts>({ kind: 'identity-document', who: aidOrName });
    if (aidOrName !== null)
      throw new Fault(ERROR_CODE.notInMesh, 'this node belongs to no mesh and knows no other identity');
    return {
      established: this.#identityKeeper().identity.established,
      name: this.#lifecycle.facts.name,
      mesh: null,
      membership: null,
      peers: [],
    };
  }

  #identityKeeper(): IdentityKeeper {
    if (this.#lifecycle.storage.keeper === null) throw new Fault(ERROR_CODE.nodeStopped, 'the node is not running');
    return this.#lifecycle.storage.keeper;
  }

  async answerRequest(request: string, approves: boolean, reason: string): Promise<CommandView> {
    return this.highRiskRequest(await this.command<string>({ kind: 'answer', request, approves, reason }));
  }

  highRiskRequest(typed: string): CommandView {
    const found = this.#loop.swarm?.request(typed);
    if (found === undefined)
      throw new Fault(ERROR_CODE.unknownApprovalRequest, `no request, or more than one, begins with "${typed}"`);
    return found;
  }

  policy(): PolicyView {
    const policy = this.#loop.swarm?.policy();
    if (policy == null) throw new Fault(ERROR_CODE.notInMesh, 'this node belongs to no mesh');
    return policy;
  }

  log(): readonly Uint8Array[] {
    return this.#loop.swarm?.log() ?? [];
  }

  async healReport(): Promise<HealReport | null> {
    const account = this.#loop.swarm?.splitAccount ?? null;
    if (account === null) return null;
    const { collectHealReport } = await import('./collect-heal-report.ts');
    return collectHealReport(this, account);
  }

  record(event: {
    readonly code: string;
    readonly severity: EventRecord['severity'];
    readonly text: string;
    readonly data?: EventRecord['data'];
  }): void {
    this.#lifecycle.events.record(event.code, event.severity, event.text, event.data ?? {});
  }

  request(aidOrName: string, verb: string, body: Uint8Array, timeoutMs: Millis): Promise<Uint8Array> {
    return this.ask(aidOrName, bytesMethod(verb), body, timeoutMs);
  }

  serve<Request, Response>(
    verb: RpcMethod<Request, Response>,
    handler: (question: Request, from: string) => Promise<Response> | Response,
    access: Access = 'work',
  ): void {
    this.#loop.served.serve(verb, handler, access);
  }

  accessRefusal(aid: string, access: Access): string | null {
    return this.#loop.swarm === null ? 'the node is not running' : this.#loop.swarm.accessRefusal(aid, access);
  }

  handle(
    verb: string,
    handler: (body: Uint8Array, from: string) => Promise<Uint8Array> | Uint8Array,
    access?: Access,
  ): void {
    this.serve(bytesMethod(verb), handler, access);
  }

  ask<Request, Response>(
    aidOrName: string,
    verb: RpcMethod<Request, Response>,
    question: Request,
    timeoutMs: Millis,
  ): Promise<Response> {
    return this.#loop.ask(aidOrName, verb, question, timeoutMs);
  }

  protected command<Value>(command: Command): Promise<Value> {
    return this.#loop.command(command);
  }
}
