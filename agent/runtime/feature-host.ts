/** Runs the features' services: starts each when it is needed, routes calls to it, and stops them in reverse dependency order. */
import { setMaxListeners } from 'node:events';
import { join } from 'node:path';
import { inProcessCaller } from '#agent/api/in-process.ts';
import { Activity } from '#agent/platform/contract/activity.ts';
import { Announcer } from '#agent/platform/peers/announcer.ts';
import { Authority } from '#agent/platform/authority/authority.ts';
import { Permits } from '#agent/platform/permits/permits.ts';
import type {
  ApiMethodSpec,
  ApiRouter,
  Contract,
  HighRiskCommandContext,
  HighRiskCommandSpec,
  Provided,
  Route,
} from '#agent/platform/contract/contract.ts';
import type { Call } from '#agent/platform/contract/operation.ts';
import type { AgentEnvironment, AnyService, Feature, Platform } from '#agent/platform/feature.ts';
import { DataDisk } from '#agent/platform/state/data-disk.ts';
import { nextStepFor, type Problem } from '#agent/platform/health/health.ts';
import type { Obligation } from '#agent/platform/health/obligation.ts';
import { createLoops } from '#agent/platform/control/loops.ts';
import { createLeader } from '#agent/platform/store/leader.ts';
import { Members } from '#agent/platform/peers/members.ts';
import { HighRiskCommands } from '#agent/platform/calls/high-risk-commands.ts';
import type { Principal } from '#agent/platform/contract/principal.ts';
import { PeerRpc } from '#agent/platform/calls/rpc.ts';
import { PeerStreams } from '#agent/platform/calls/streams.ts';
import { PeerTopics } from '#agent/platform/calls/topics.ts';
import { lossProblem } from '#agent/platform/health/state-problems.ts';
import { StoreQuotas } from '#agent/platform/store/store-quotas.ts';
import { FeatureStore } from '#agent/platform/store/store.ts';
import { WorkloadRegistry } from '#agent/platform/workloads/registry.ts';
import { type MeshClock, systemClock } from '#agent/platform/time/clock.ts';
import { assert } from '#core/errors/assert.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import { findDeclaration } from './declarations.ts';
import { CallRecorder } from './call-recorder.ts';
import { collectInventory, withDependants } from './inventory.ts';
import {
  INVENTORY_START_MS_MAX,
  INVENTORY_START_POLL_MS,
  START_SLOW_MS,
  StartFailures,
  withinStartLimit,
} from './start-failures.ts';
import { type Stop, stopAll } from './stop-all.ts';
import { validate } from '#agent/platform/codec/validate.ts';
import type { PolicyContext } from '#agent/platform/contract/effects.ts';
import { outsideCall } from '#agent/platform/control/call-scope.ts';
import { SELF_REVERTING_FEATURES } from '#agent/platform/policy/safeguards.ts';
import { Policy } from '#agent/platform/policy/policy.ts';
import { authorize, principalFor } from '#agent/platform/policy/roles.ts';
import type { DataLoss } from '#core/errors/loss.ts';
import { type CallContext, Dispatcher, type Method } from './dispatcher.ts';
import { isPairedManager, isProtected, isReserved } from '#agent/platform/definitions/protected-services.ts';
import { isRemote } from '#agent/platform/peers/remote.ts';
import { reportMissingKeys } from '#agent/platform/store/missing-keys.ts';
import { audienceOf } from '#agent/platform/store/audiences.ts';
import type { Holder } from '#agent/platform/authority/dependants.ts';
import { holdingsIn, type Item } from '#agent/platform/inventory/item.ts';
import type { NodeEdit } from '#agent/platform/inventory/node-edit.ts';
import { type Outlook, outlookOf } from '#agent/platform/inventory/outlook.ts';

export class FeatureHost {
  readonly route: ApiRouter = (method) => this.#routeApi(method);
  readonly authority: Authority;
  readonly #clock: MeshClock;
  readonly #environment: AgentEnvironment;
  readonly #members: Members;
  readonly #quotas: StoreQuotas;
  readonly #activity = new Activity();
  readonly #permits: Permits;
  readonly #policy: Policy;
  readonly #dispatcher: Dispatcher;
  /** The cache of API routes, by method name. It holds only declared methods, so a client cannot grow it. */
  readonly #apiRoutes = new Map<string, Route<ApiMethodSpec, CallContext>>();
  readonly #dataDisk: DataDisk;
  readonly #rpc: PeerRpc;
  readonly #streams: PeerStreams;
  readonly #topics: PeerTopics;
  readonly #highRiskCommands: HighRiskCommands;
  readonly #announcer: Announcer;
  readonly #workloads: WorkloadRegistry;
  readonly #starting = new Map<Feature, Promise<AnyService>>();
  readonly #running = new Map<Feature, AnyService>();
  /** Running services whose start has finished. */
  readonly #started = new Map<Feature, AnyService>();
  readonly #attempts = new Map<Feature, AbortController>();
  readonly #failures: StartFailures;
  readonly #cleanUps: Stop[] = [];
  readonly #campaigns = new Set<() => Promise<void>>();
  readonly #stopping = new AbortController();
  readonly #nodeStarted: Promise<void>;
  #onNodeStarted: () => void = () => undefined;
  #isReady = false;

  /**
   * Registers the features' handlers with the node. Construct it before the node starts, because the node may call a
   * handler at once, for example to finish a reboot.
   */
  constructor(environment: AgentEnvironment) {
    const { node, features, liveSettings } = environment;
    this.#environment = environment;
    this.#clock = Object.assign(environment.clock, {
      agreedWall: async () => (await this.#use('status')).agreedWall(),
    });
    this.#nodeStarted = new Promise((resolve) => {
      this.#onNodeStarted = resolve;
    });
    this.#members = new Members(node);
    node.store.encryptBy(audienceOf);
    this.#quotas = new StoreQuotas(node.store, environment.healthRegistry.for('store'));
    reportMissingKeys(node, environment.healthRegistry.for('store'), this.#stopping.signal);
    this.#dataDisk = new DataDisk(
      environment.stateDirectory,
      environment.stateRegistry.forFeature('agent'),
      () => this.#members.self().aid,
    );
    this.authority = new Authority(node, this.#members, environment.clock);
    const store = new FeatureStore(this.#quotas.for('policy'), '', environment.log);
    this.#permits = new Permits(
      new FeatureStore(this.#quotas.for('approvals'), 'approvals/', environment.log),
      this.#members,
    );
    this.#policy = new Policy({
      actsAsAdmin: (principal) => this.authority.actsAsAdmin(principal),
      hasAdminKey: (principal) => this.authority.isAdmin(principal),
      isPairedManager: (principal) => isPairedManager({ store }, principal),
      isPermitted: (principal, right) => this.#permits.grants(principal, right),
      isProtected: (app) => isProtected({ store }, app),
      isReserved: (app) => isReserved({ store }, app),
      findNode: (reference) => this.#members.find(reference),
    });
    const calls = new CallRecorder(node, environment.clock);
    this.#dispatcher = new Dispatcher({
      remoteName: (aid) => {
        const member = this.#members.get(aid);
        return isRemote(member) && member?.self === false ? member.name : undefined;
      },
      hasUndo: (feature) =>
        SELF_REVERTING_FEATURES.includes(feature) ||
        features.some(({ name, undoable }) => name === feature && undoable !== undefined),
      policy: this.#policy,
      permits: this.#permits,
      calls,
      activity: this.#activity,
      self: () => this.#members.self().aid,
    });
    this.#announcer = new Announcer(node, liveSettings);
    this.#failures = new StartFailures(environment, this.#stopping.signal, (failed) =>
      this.#announcer.set('platform', { failed }),
    );
    this.#rpc = new PeerRpc(node, this.#members, this.authority, (method) => this.#route('rpc', method));
    this.#streams = new PeerStreams(node.streams, this.#members, this.authority, (name) =>
      this.#route('streams', name),
    );
    this.#topics = new PeerTopics(
      node.topics,
      async (name) => (await findDeclaration(features, 'topics', name))?.spec,
      environment.log,
    );
    node.streams.onUnknown = async (name) => {
      await Promise.all([this.#streams.load(name), this.#topics.load(name)]);
    };
    this.#highRiskCommands = new HighRiskCommands(
      node,
      (name) => this.#routeHighRiskCommand(name),
      this.#stopping.signal,
    );
    this.#workloads = new WorkloadRegistry({
      ...environment,
      dataDisk: this.#dataDisk,
      isSelf: (aid) => aid === this.#members.self().aid,
      hooks: async (aid) =>
        this.#members.get(aid) === undefined ? [] : holdingsIn(await this.#inventory([{ node: aid, change: 'drain' }])),
    });
    setMaxListeners(0, this.#stopping.signal);
    for (const feature of features)
      for (const [name, access] of Object.entries(feature.wire ?? {}))
        node.handle(name, (body, from) => this.#callWire(feature, name, body, from), access);
  }

  /** Starts the background services. Call after the node has started and holds the lock on the state folder. */
  async start(): Promise<void> {
    this.#onNodeStarted();
    for (const feature of this.#environment.features) {
      if (feature.background === true) await withinStartLimit(this.#wake(feature));
      else this.#watch(feature);
    }
    this.#announcer.start();
  }

  async ready(): Promise<void> {
    this.#isReady = true;
    for (const [feature, service] of [...this.#running]) await withinStartLimit(this.#makeReady(feature, service));
  }

  async stop(): Promise<void> {
    this.#stopping.abort();
    await withinStartLimit(Promise.allSettled(this.#starting.values()));
    await Promise.all([...this.#campaigns].map(async (stop) => stop()));
    await stopAll([
      ...this.#cleanUps,
      ...this.#environment.features.map((feature) => () => this.#running.get(feature)?.stop?.()),
    ]);
  }

  platformFor(feature: Feature, signal = this.#stopping.signal): Platform {
    const directory = join(this.#environment.stateDirectory, 'features', feature.name);
    const { node, log, clock, healthRegistry } = this.#environment;
    const health = healthRegistry.for(feature.name, signal);
    const store = new FeatureStore(this.#quotas.for(feature.name), `${feature.name}/`, log);
    const platform: Platform = {
      ...this.#environment,
      ...this.#clients(() => this.authority.ofAgent(feature.name)),
      authority: this.authority,
      policy: this.#policy,
      permits: this.#permits,
      checkRole: (method, principal) => this.#checkRole(method, principal),
      lossesOf: (method, input, context) => this.#lossesOf(method, input, context),
      as: (principal) => ({ ...platform, ...this.#clients(() => principal) }),
      platformOf: (other) => this.platformFor(other, signal),
      store,
      clock: this.#clock,
      loop: createLoops({
        clock,
        health,
        signal,
        isLeader: () => this.#members.online().some(({ self, leader }) => self && leader),
      }),
      leader: createLeader({
        node,
        store,
        health,
        signal,
        campaigns: this.#campaigns,
      }),
      directory,
      config: this.#environment.liveSettings.forFeature(feature.name),
      members: this.#members,
      activity: this.#activity,
      dataDisk: this.#dataDisk,
      approvals: this.#highRiskCommands,
      topics: this.#topics,
      workloads: this.#workloads,
      signal,
      health,
      state: this.#environment.stateRegistry.forFeature(feature.name),
      use: (name) => this.#use(name),
      announce: (part) => this.#announcer.set(feature.name, part),
      problems: (only) => this.#problems(only),
      obligations: () => this.#obligations(),
      inventory: (edits, holder) => this.#inventory(edits, holder),
      backupFolders: () => [...this.#running.values()].flatMap((service) => service.backupFolders?.() ?? []),
      restoreAdvice: (name, state) =>
        [...this.#running.values()].flatMap((service) => service.restoreAdvice?.(name, state) ?? [])[0],
      featuresInUse: () =>
        this.#environment.features
          .filter(
            (each) =>
              this.#starting.has(each) || node.store.local.list(`${each.name}/`, { limit: 1 }).entries.length > 0,
          )
          .map(({ name }) => name),
      metrics: () => [...this.#running.values()].flatMap((service) => service.metrics?.() ?? []),
      overview: async () =>
        (await Promise.all([...this.#running.values()].map(async (service) => service.overview?.() ?? []))).flat(),
    };
    return platform;
  }

  #clients(principalOf: () => Principal): Pick<Platform, 'api' | 'rpc' | 'streams'> {
    const api = inProcessCaller(this.route, principalOf, this.#stopping.signal);
    return { api, rpc: this.#rpc.clientFor(principalOf), streams: this.#streams.clientFor(principalOf) };
  }

  async #routeApi(name: string): Promise<Route<ApiMethodSpec, CallContext> | undefined> {
    const known = this.#apiRoutes.get(name);
    if (known !== undefined) return known;
    const route = await this.#route('api', name);
    if (route !== undefined) this.#apiRoutes.set(name, route);
    return route;
  }

  async #route<Section extends Method['section']>(
    section: Section,
    name: string,
  ): Promise<Route<NonNullable<Contract[Section]>[string], CallContext> | undefined> {
    const declared = await findDeclaration(this.#environment.features, section, name);
    if (declared === undefined) return undefined;
    const { feature, spec } = declared;
    const method = { section, name, spec } as Method;
    const dispatcher = this.#dispatcher;
    const isForRemote = method.section === 'api' || method.spec.forRemote === true;
    const invoke = (input: unknown, context: CallContext): unknown => {
      if (!isForRemote && context.from !== undefined) dispatcher.refuseRemote(name, context.from);
      dispatcher.admit(method, context.principal);
      const started = section === 'rpc' ? this.#started.get(feature) : undefined;
      return started === undefined
        ? this.#service(feature).then((service) => dispatcher.dispatch(method, service, input, context))
        : dispatcher.dispatch(method, started, input, context);
    };
    return {
      spec,
      invoke: (input, context) =>
        context.principal.operation === undefined
          ? invoke(input, context)
          : this.#admitStep(method, input, context).then((admitted) => invoke(input, admitted)),
    };
  }

  /**
   * Returns the context for a call made in an operation's name. The call gets the author's rights only if what they
   * signed permits it.
   */
  async #admitStep({ name, section }: Method, input: unknown, context: CallContext): Promise<CallContext> {
    const caller = context.opener ?? context.principal;
    const call = { method: name, input: (input ?? {}) as Call['input'] };
    const isChecked = caller.operation?.isAdmitted === true;
    const principal = isChecked ? caller : await (await this.#use('operations')).admit(caller, call, section === 'api');
    // The signal of an RPC's context is a getter of its class.
    return { ...context, signal: context.signal, principal, opener: undefined };
  }

  /**
   * Returns the route of a high-risk command. There is no policy check, because the voters have already approved it.
   */
  async #routeHighRiskCommand(name: string): Promise<Route<HighRiskCommandSpec, HighRiskCommandContext> | undefined> {
    const declared = await findDeclaration(this.#environment.features, 'highRiskCommands', name);
    if (declared === undefined) return undefined;
    return {
      spec: declared.spec,
      invoke: async (input, context) => {
        const handler = (await this.#service(declared.feature)).highRiskCommands?.[name];
        assert(handler !== undefined, 'every declared high-risk command has a handler');
        return handler(input as never, context);
      },
    };
  }

  async #checkRole(name: string, principal: Principal): Promise<void> {
    const route = await this.#routeApi(name);
    if (route === undefined) throw new Fault(ERROR_CODE.invalidRequest, `no method ${name}`);
    authorize(principalFor(principal, name), route.spec);
  }

  async #lossesOf(name: string, input: unknown, { principal, signal }: PolicyContext): Promise<readonly DataLoss[]> {
    const declared = await findDeclaration(this.#environment.features, 'api', name);
    if (declared === undefined) throw new Fault(ERROR_CODE.invalidRequest, `no method ${name}`);
    const method = { section: 'api', name, spec: declared.spec } as const;
    const context = { principal: principalFor(principal, name), signal };
    this.#dispatcher.admit(method, context.principal);
    const valid = validate(method.spec.input, input);
    return this.#dispatcher.lossesOf(method, await this.#service(declared.feature), valid, context);
  }

  async #callWire(feature: Feature, name: string, body: Uint8Array, from: string): Promise<Uint8Array> {
    if (feature.remoteWire?.includes(name) !== true) this.#dispatcher.refuseRemote(name, from);
    const activity = feature.wireActivities?.[name];
    if (activity !== undefined && activity !== 'by-handler') this.#activity.record(from, activity);
    const handler = (await this.#service(feature)).wire?.[name];
    assert(handler !== undefined, 'every declared wire call has a handler');
    return activity === undefined ? handler(body, from) : this.#activity.watch(from, {}, () => handler(body, from));
  }

  async #use<Name extends keyof Provided>(name: Name): Promise<Provided[Name]> {
    const feature = this.#environment.features.find((each) => each.name === name);
    assert(feature !== undefined, `the feature ${name} is in the list`);
    return (await this.#service(feature)).provides as Provided[Name];
  }

  async #makeReady(feature: Feature, service: AnyService): Promise<void> {
    try {
      await service.ready?.();
    } catch (error) {
      await this.#abandon(feature, error);
      this.#starting.delete(feature);
    }
  }

  #problems(only: string | undefined): readonly Problem[] {
    const hooked = [...this.#running].flatMap(([{ name }, service]): readonly Problem[] => {
      try {
        return (only ?? name) === name ? (service.problems?.() ?? []) : [];
      } catch (error) {
        return [checkFailure(name, error)];
      }
    });
    return [
      ...this.#environment.healthRegistry.list(),
      ...this.#environment.stateRegistry.losses().map((loss) => lossProblem(loss, this.#environment.settings.name)),
      ...hooked,
    ];
  }

  #obligations(): readonly Obligation[] {
    const health = this.#environment.healthRegistry.for('obligations');
    return [...this.#running].flatMap(([{ name }, service]) => {
      try {
        health.clear(name);
        return service.obligations?.() ?? [];
      } catch (error) {
        health.raise(name, checkFailure(name, error));
        return [];
      }
    });
  }

  #outlook(edits: readonly NodeEdit[], holder?: Holder): Outlook {
    return outlookOf({ node: this.#environment.node, members: this.#members }, edits, holder);
  }

  async #inventory(edits: readonly NodeEdit[], holder?: Holder): Promise<readonly Item[]> {
    // The plan that asks may itself have started a feature, which it must not then call unknown.
    const deadline = systemClock.mono() + INVENTORY_START_MS_MAX;
    while (this.#isStartPending() && systemClock.mono() < deadline) await systemClock.sleep(INVENTORY_START_POLL_MS);
    const sources = {
      features: this.#environment.features,
      running: this.#running,
      unavailable: () => this.#unavailable(),
      start: (feature: Feature) => this.#service(feature),
      self: this.#members.self().name,
    };
    return collectInventory(sources, this.#outlook(edits, holder));
  }

  #isStartPending(): boolean {
    const failed = [...this.#failures.features()];
    return this.#stillStarting().some(({ name }) => !failed.includes(name));
  }

  /** A feature without background work starts only to answer a call, so nothing of it depends on a node yet. */
  #stillStarting(): readonly Feature[] {
    return [...this.#starting.keys()].filter((each) => each.background !== undefined && !this.#running.has(each));
  }

  #unavailable(): readonly string[] {
    return [...new Set([...this.#stillStarting().map(({ name }) => name), ...this.#failures.features()])];
  }

  #watch(feature: Feature): void {
    try {
      const cleanUp =
        typeof feature.background === 'function'
          ? feature.background(this.platformFor(feature), () => void this.#wake(feature))
          : undefined;
      if (cleanUp !== undefined) this.#cleanUps.push(cleanUp);
      this.#failures.clear(feature.name);
    } catch (error) {
      this.#failures.record(feature.name, error, () => this.#watch(feature));
    }
  }

  async #wake(feature: Feature): Promise<void> {
    await this.#service(feature).catch(() => undefined); // #start has reported it
  }

  /**
   * Returns a feature's service, and starts it if necessary. A failed start is retried on the next use, or after a
   * backoff.
   */
  #service(feature: Feature): Promise<AnyService> {
    const known = this.#starting.get(feature);
    if (known !== undefined) return known;
    const starting = outsideCall(() => this.#start(feature));
    this.#starting.set(feature, starting);
    starting.catch(() => this.#starting.delete(feature));
    return starting;
  }

  async #start(feature: Feature): Promise<AnyService> {
    await this.#nodeStarted;
    if (this.#stopping.signal.aborted) throw new Fault(ERROR_CODE.agentNotRunning, 'the agent is stopping');
    const attempt = new AbortController();
    const signal = AbortSignal.any([this.#stopping.signal, attempt.signal]);
    setMaxListeners(0, signal);
    this.#attempts.set(feature, attempt);
    const slow = systemClock.after(START_SLOW_MS, () => this.#failures.recordSlow(feature.name)).unref();
    try {
      const own = (await (await feature.service?.())?.start(this.platformFor(feature, signal))) ?? {};
      const service = withDependants(feature.name, own, (holder) => this.#outlook([], holder));
      this.#running.set(feature, service);
      if (this.#isReady) await service.ready?.();
      this.#failures.clear(feature.name);
      this.#started.set(feature, service);
      return service;
    } catch (error) {
      await this.#abandon(feature, error);
      throw error;
    } finally {
      clearTimeout(slow);
    }
  }

  /** Ends what a failed start left running, and schedules the next start. */
  async #abandon(feature: Feature, error: unknown): Promise<void> {
    const service = this.#running.get(feature);
    this.#running.delete(feature);
    this.#started.delete(feature);
    this.#attempts.get(feature)?.abort();
    try {
      await service?.stop?.();
    } catch (reason) {
      this.#environment.log('warning', `${feature.name} did not stop cleanly: ${messageOf(reason)}`);
    }
    this.#announcer.set(feature.name, {});
    this.#failures.record(feature.name, error, () => void this.#wake(feature));
  }
}

function checkFailure(feature: string, error: unknown): Problem {
  const text = `the health of ${feature} is unknown: ${messageOf(error)}`;
  return { code: 'CHECK_FAILED', severity: 'warning', subject: feature, text, ...nextStepFor(error) };
}
