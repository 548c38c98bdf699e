import { randomBytes } from 'node:crypto';
import type { Api, ApiContext, OutputOf } from '#agent/platform/contract/contract.ts';
import type { Platform, Service } from '#agent/platform/feature.ts';
import { fixedName, type Principal } from '#agent/platform/contract/principal.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { inTerminal } from '#core/errors/advice.ts';
import { Fault, isFault } from '#core/errors/fault.ts';
import { SECOND } from '#core/time/time.ts';
import { AlertStore } from './alert-store.ts';
import { actingFor, Authorship, silenceSubject } from './authorship.ts';
import type { SilenceView } from './contract.ts';
import { Coordinator } from './coordinator.ts';
import { canAcknowledge, isAcknowledgedBy, receiverKey, receiverName, viewOf } from './engine.ts';
import { errors } from './errors.ts';
import { ALERT_LIMITS as LIMITS } from './limits.ts';
import { MeshWatch } from './mesh-watch.ts';
import { ProblemWatch } from './problem-watch.ts';
import type { Alert, AlertSettings, Silence } from './records.ts';
import { Reporter } from './reporter.ts';
import { CRITICAL_PROBLEM, rulesOf } from './rules.ts';
import { sendHere } from './sender.ts';
import { STORE_ERRORS } from '#mesh/store/types.ts';
import { hidesReceivers, missingReceiver, pendingOf, problemsOf, watchChanges } from './views.ts';
import { dependantItems } from '#agent/platform/inventory/item.ts';

/** The shortest real time between evaluations, which bounds the work under an accelerated clock. */
const TIMER_MS_MIN = 100;
const LIST_TIMEOUT_MS = 500;
const COORDINATOR_ATTEMPTS = 30;

export async function start(platform: Platform): Promise<Service<'alerts'>> {
  const { members, rpc, clock } = platform;
  const problems = new ProblemWatch(platform, await platform.use('status'));
  const store = new AlertStore(platform.store);
  const mesh = new MeshWatch(platform, problems);
  const coordinator = new Coordinator(platform, store, mesh);
  const reporter = new Reporter(platform, store, mesh);
  const tick = (): void => {
    void coordinator.run();
    reporter.tick();
  };
  const timer = systemClock.every(Math.max(TIMER_MS_MIN, clock.realDelay(LIMITS.evaluateMs)), tick).unref();
  const sendHeartbeat = async (): Promise<void> => {
    const { heartbeat } = store.settings;
    if (heartbeat === undefined || !coordinator.isCoordinating) return;
    // Throws once the author's rights have ended.
    actingFor(platform, { kind: 'webhook', url: heartbeat, severity: 'notice' });
    await (
      await import('./send-http.ts')
    ).sendHttp(new URL(heartbeat), { method: 'GET', headers: { 'User-Agent': 'robonet' }, signal: platform.signal });
  };
  const heartbeatOptions = {
    graceMs: 2.5 * LIMITS.heartbeatMs,
    ...inTerminal('Check the address, or change it with `robonet alerts apply`.'),
  };
  platform.loop('sending the heartbeat', { every: LIMITS.heartbeatMs, ...heartbeatOptions }, sendHeartbeat);

  const current = async (): Promise<readonly Alert[]> => {
    const deputy = mesh.hasLeader ? undefined : mesh.coordinator;
    if (deputy === undefined || deputy.self) return store.list();
    return store.list(await rpc.call(deputy.aid, 'alerts.unsaved', {}, { timeoutMs: LIST_TIMEOUT_MS }).catch(() => []));
  };
  const view = (alert: Alert): ReturnType<typeof viewOf> => viewOf(alert, store.silences, clock.now().wall);
  const activeSilences = (): typeof store.silences => store.silences.filter(({ until }) => until > clock.now().wall);
  const silenceView = ({ id, rule, aid, until, by }: Silence & { readonly id: string }): SilenceView => {
    return { id, rule, node: members.list().find((node) => node.aid === aid)?.name ?? aid, until, by };
  };
  /**
   * Calls `call` with the coordinator's identity, and retries while the coordinator is being elected or changes. The
   * call must be idempotent.
   */
  const atCoordinator = async <Result>(
    signal: AbortSignal,
    call: (aid: string) => Promise<Result>,
  ): Promise<Result> => {
    if (platform.node.ownStatus().mesh === null)
      throw new Fault(errors.alertsUnavailable, 'this node belongs to no mesh');
    for (let attempt = 1; ; attempt += 1) {
      mesh.refresh();
      try {
        if (mesh.coordinator !== undefined) return await call(mesh.coordinator.aid);
      } catch (error) {
        const asked = mesh.coordinator?.aid;
        mesh.refresh();
        if (!isFault(error) || asked === mesh.coordinator?.aid) throw error;
      }
      if (attempt === COORDINATOR_ATTEMPTS) throw new Fault(errors.alertsUnavailable, 'no node coordinates alerts');
      await systemClock.sleep(SECOND / 2, { signal });
    }
  };
  const mark = (
    id: string,
    by: string | null,
    { principal, signal }: Pick<ApiContext, 'principal' | 'signal'>,
  ): Promise<Alert> =>
    atCoordinator(signal, (aid) => platform.as(principal).rpc.call(aid, 'alerts.mark', { id, by }, { signal }));
  const authorship = new Authorship(platform);
  const apply = async (
    settings: AlertSettings,
    principal: Principal,
    dryRun: boolean,
  ): Promise<OutputOf<Api['alerts.apply']>> => ({
    ...(await inEffect(platform, settings)),
    request: await authorship.apply(settings, principal, dryRun),
  });

  return {
    inventory: (outlook) => dependantItems(outlook, (holder) => authorship.dependants(holder)),
    api: {
      'alerts.list': async ({ all }) => ({
        alerts: (await current()).filter(({ state }) => all || state === 'firing').map(view),
        silences: activeSilences().map(silenceView),
      }),
      'alerts.watch': (_, { signal }) => watchChanges(async () => (await current()).map(view), signal),
      'alerts.acknowledge': async ({ alert: reference, dryRun }, { principal, signal }) => {
        const alert = (await current()).find(
          (each) => canAcknowledge(each) && (each.rule === reference || each.id === reference),
        );
        if (alert === undefined)
          throw new Fault(errors.alertRuleNotFound, `no firing alert has the id or rule '${reference}'`);
        const by = fixedName(principal) ?? members.self().name;
        return view(dryRun ? alert : await mark(alert.id, by, { principal, signal }));
      },
      'alerts.silence': async ({ rule = null, node, forMs, dryRun }, { principal }) => {
        const known = [...rulesOf(store.settings).map(({ name }) => name), ...store.list().map((alert) => alert.rule)];
        if (rule !== null && !known.includes(rule))
          throw new Fault(errors.alertRuleNotFound, `there is no rule '${rule}'`);
        if (activeSilences().length >= LIMITS.silencesMax)
          throw new Fault(errors.alertsUnavailable, `there are already ${String(LIMITS.silencesMax)} silences`);
        const id = randomBytes(4).toString('hex');
        const silence = {
          rule,
          aid: node === undefined ? null : members.find(node).aid,
          until: clock.now().wall + forMs,
          by: fixedName(principal) ?? members.self().name,
        };
        await store.silenceKeys.transact({
          writes: [
            {
              kind: 'put',
              key: id,
              value: { ...silence, author: platform.authority.sign(principal, silenceSubject(id, silence)) },
            },
          ],
          dryRun,
        });
        return silenceView({ ...silence, id });
      },
      'alerts.unsilence': async ({ id, dryRun }, { principal }) => {
        const silence = activeSilences().find((each) => each.id === id);
        if (silence === undefined) throw new Fault(errors.alertRuleNotFound, `there is no silence '${id}'`);
        await authorship.endSilence(id, principal, dryRun);
        return silenceView(silence);
      },
      'alerts.notify': ({ key = randomBytes(8).toString('hex'), ...notification }, { signal }) =>
        atCoordinator(signal, (aid) => rpc.call(aid, 'alerts.publish', { ...notification, key }, { signal })),
      'alerts.deliveries': async ({ id }) => {
        if (mesh.hasLeader) await store.sync();
        const alert = (await current()).find((each) => each.id === id);
        if (alert === undefined) throw new Fault(errors.alertRuleNotFound, `there is no alert '${id}'`);
        return { pending: pendingOf(alert, store.settings) };
      },
      'alerts.rules': async () => {
        const { suspension } = authorship;
        return {
          ...(await inEffect(platform, store.settings)),
          ...(hidesReceivers(platform) && { receivers: ['not readable on this node'] }),
          ...(suspension !== null && { suspended: suspension }),
        };
      },
      'alerts.source': () => {
        if (!hidesReceivers(platform)) return { source: store.settings.source };
        throw new Fault(STORE_ERRORS.undecryptable, 'the file of the alert rules is encrypted for other nodes', {
          next: 'Run the command on a node of the main site.',
        });
      },
      'alerts.apply': ({ settings, dryRun }, { principal }) => apply(settings as AlertSettings, principal, dryRun),
      'alerts.restore': async ({ dryRun }, { principal }) => apply(await authorship.previous(), principal, dryRun),
      'alerts.adopt': ({ dryRun }, { principal }) => store.sync().then(() => apply(store.settings, principal, dryRun)),
      'alerts.revert-node': async (request, context) => {
        const report = await authorship.revert(request, context.principal);
        const hidden = (await current()).filter((alert) => isAcknowledgedBy(alert, request));
        for (const { id } of request.dryRun ? [] : hidden) await mark(id, null, context);
        const changes = hidden.map(({ rule }) => ({ name: rule, action: 'withdraw its acknowledgement' }));
        return { ...report, reverted: report.reverted + changes.length, changes: [...report.changes, ...changes] };
      },
    },
    rpc: {
      'alerts.report': ({ breaches, hasNewProblems }, { from }) => {
        if (hasNewProblems === true) problems.noteChange(from);
        mesh.report(from, breaches);
        return null;
      },
      'alerts.relay': ({ receiver: key, alert, reached }) => {
        const receiver = store.settings.receivers.find((each) => receiverKey(each) === key);
        if (receiver === undefined)
          throw new Fault(errors.alertRuleNotFound, 'this node does not know that receiver yet');
        return sendHere(platform, receiver, { ...alert, nodes: [...alert.nodes] }, reached);
      },
      'alerts.unsaved': () => store.unsaved,
      'alerts.mark': ({ id, by }, { from, principal }) =>
        coordinator.acknowledge(id, by, principal.kind === 'node' ? { node: from, at: clock.wall() } : null),
      'alerts.publish': (notification) => coordinator.publish(notification),
    },
    problems: () => [
      ...problemsOf(store.list(), store.settings, view),
      ...authorship.problems(),
      ...missingReceiver(platform, store.settings),
    ],
    overview: async () => {
      if (platform.node.ownStatus().mesh === null) return [];
      const firing = (await current()).filter(({ state }) => state === 'firing').map(({ rule }) => rule);
      return [
        {
          name: 'alerts',
          value: firing.length,
          text: firing.length === 0 ? 'no alerts' : `alerts: ${firing.join(', ')}`,
        },
      ];
    },
    metrics: () => {
      const firing = new Set(
        store
          .list()
          .flatMap(({ state, rule, problem }) =>
            state !== 'firing' ? [] : problem === undefined ? [rule] : [rule, CRITICAL_PROBLEM],
          ),
      );
      const help = 'Whether the alert rule fires anywhere in the mesh.';
      return rulesOf(store.settings).map(({ name: rule }) => ({
        name: 'robonet_alert_firing',
        help,
        type: 'gauge',
        value: Number(firing.has(rule)),
        labels: { rule },
      }));
    },
    stop: () => {
      clearInterval(timer);
      authorship.close();
      store.close();
    },
  };
}

async function inEffect({ api }: Platform, settings: AlertSettings): Promise<OutputOf<Api['alerts.rules']>> {
  const named = new Set(
    settings.receivers.flatMap((receiver) => (receiver.kind === 'command' ? [] : (receiver.secret ?? []))),
  );
  // The rules can be shown without a quorum, which the list of secrets may need.
  const secrets =
    named.size === 0
      ? []
      : await api
          .call('secrets.list', {})
          .catch((error: unknown) => (isFault(error) ? undefined : Promise.reject(error)));
  const unsetSecrets = [...named].filter((name) => secrets?.every((secret) => secret.name !== name) === true);
  const heartbeat = settings.heartbeat === undefined ? {} : { heartbeat: new URL(settings.heartbeat).host };
  return {
    rules: [...rulesOf(settings)],
    receivers: settings.receivers.map((receiver) => receiverName(receiver, settings)),
    repeatMs: settings.repeatMs,
    ...heartbeat,
    ...(unsetSecrets.length > 0 && { unsetSecrets }),
  };
}
