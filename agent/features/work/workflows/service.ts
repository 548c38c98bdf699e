import { importScheduleJournal, MIGRATIONS } from './migrations.ts';
import { Readable } from 'node:stream';
import { approveByRule } from '#agent/lib/requests/standing-approval.ts';
import { isOftenAway } from '#agent/platform/peers/absence.ts';
import { dependsOn } from '#agent/platform/authority/dependants.ts';
import type { Platform, Service } from '#agent/platform/feature.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { Fault, isFault } from '#core/errors/fault.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import { HOUR } from '#core/time/time.ts';
import { Attempts } from './attempts.ts';
import { Authorizations } from './authorizations.ts';
import { workflowConsequences } from './consequences.ts';
import type { GrantClaim } from './contract.ts';
import { whileBusy, whileMet } from './candidacy.ts';
import { Coordinator } from './coordinator.ts';
import type { Activity, Workflow } from './public/definition.ts';
import { errors } from './public/errors.ts';
import { History } from './history.ts';
import { WORKFLOW_LIMITS as LIMITS } from './public/limits.ts';
import { LocalSchedules } from './local-schedules.ts';
import { LocalStore } from './local-store.ts';
import { readLogs } from './logs.ts';
import { MeshPermits, PERMIT_KEYS } from './mesh-permits.ts';
import {
  approvalProblem,
  authorProblems,
  recordEvents,
  samples,
  scheduleObligations,
  stalledProblem,
  statusProblems,
} from './monitoring.ts';
import { Registry } from './registry.ts';
import { Repository } from './repository.ts';
import { progressOf } from './run-text.ts';
import { ELECTION, Runs } from './runs.ts';
import type { Answers } from './schedule.ts';
import { type Located, Schedules } from './schedules.ts';
import { StepGrants } from './step-grants.ts';
import { dependantItems } from '#agent/platform/inventory/item.ts';
import { runFor, viewFor } from './for-caller.ts';

const REPLICATION_MS = 5_000;
const ANSWERS_MS_MAX = 5_000;

export async function start(platform: Platform): Promise<Service<'workflows'>> {
  const { store, leader, streams, api, log, members } = platform;
  // Writes are fully synced, because an attempt that a power cut erased from the disk would start again.
  const database = await platform.state.database({
    migrations: MIGRATIONS,
    pragmas: 'PRAGMA synchronous = FULL',
    salvages: true,
  });
  const replicated = new Repository(store);
  const local = new Repository(new LocalStore(database));
  const repositories = [local, replicated];
  const authorizations = new Authorizations(platform, database, repositories);
  const history = new History(platform, replicated, authorizations);
  const meshPermits = new MeshPermits(platform, replicated);
  const grants = new StepGrants(platform, replicated, meshPermits);
  const attempts = new Attempts(platform, database, authorizations, repositories, grants, meshPermits);
  const registry = new Registry(platform, replicated, authorizations, history, meshPermits);
  const runs = new Runs(platform, replicated, registry);
  const localSchedules = new LocalSchedules(platform, local, replicated, authorizations);
  const schedules = new Schedules(platform, repositories, localSchedules, registry, history);
  const coordinator = new Coordinator(platform, replicated);
  const localCoordinator = new Coordinator(platform, local);
  const logFailure = (error: unknown): void =>
    log(isFault(error) ? 'debug' : 'error', `schedules: ${messageOf(error)}`);

  let tied = await registry.tiedWorkflows();
  const onTiesChange = (wake: () => void): (() => void) => {
    const subscriptions = [replicated.saved.onChange('', wake), store.onChange(PERMIT_KEYS, wake)];
    return () => subscriptions.forEach((unsubscribe) => unsubscribe());
  };
  platform.loop('listing the workflows that depend on a node', { every: HOUR, wakeOn: [onTiesChange] }, async () => {
    tied = await registry.tiedWorkflows();
  });
  /** A node that is often off coordinates only while no voter that stays on is online. */
  const mayCoordinate = (): boolean =>
    !isOftenAway(platform, members.self()) ||
    !members.online().some((node) => node.voter && !isOftenAway(platform, node));
  approveByRule(platform, "an admin's schedule for any node", (writes, by) => meshPermits.mayWrite(writes, by));

  await importScheduleJournal(platform, localSchedules);
  const noting = platform.health.loop('authorizing triggered workflow runs');
  const ending = platform.health.loop('ending the grants of workflows');
  const endGrants = (): void => void ending.run(() => grants.reconcile());
  const cleanUps = [
    ...[replicated.saved, replicated.active].map((records) => records.onChange('', endGrants)),
    history.close,
    ...repositories.map(({ active }) =>
      active.onChange('', () => void noting.run(() => authorizations.noteTriggeredRuns())),
    ),
    ...repositories.map((repository) => recordEvents(platform, repository)),
    whileBusy(replicated, () =>
      whileMet(members, mayCoordinate, () =>
        leader.run(ELECTION, ({ signal, fence }) => coordinator.lead(signal, [fence]), { ttlMs: LIMITS.leaseMs }),
      ),
    ),
    whileBusy(local, () => {
      const ended = new AbortController();
      const replication = systemClock.every(REPLICATION_MS, () => void localSchedules.replicate().catch(logFailure));
      const leading = localCoordinator.lead(AbortSignal.any([ended.signal, platform.signal]), []).catch(logFailure);
      return () => {
        clearInterval(replication);
        ended.abort();
        return leading;
      };
    }),
  ];

  const answersOf = async ({ repository, name }: Located): Promise<Answers | null> => {
    const holder = repository === local ? null : leader.current(ELECTION);
    const answers = new Map(holder === null ? localCoordinator.answers.get(name) : []);
    try {
      if (holder !== null)
        for await (const [question, outcomes] of streams.open(
          holder,
          'workflows.answers',
          { workflow: name },
          { signal: AbortSignal.timeout(ANSWERS_MS_MAX) },
        ))
          answers.set(question, outcomes);
    } catch (error) {
      logFailure(error);
    }
    return answers.size === 0 ? null : [...answers];
  };

  return {
    touches: { 'workflows.permit': () => [{ kind: 'admin', action: 'permit a run', needs: 'key' }] },
    api: {
      'workflows.check': ({ definition, inputs }) => registry.check(definition as Workflow, inputs),
      'workflows.grant-request': ({ workflow, inputs, isSaved }) =>
        grants.requestFor(
          typeof workflow === 'string' ? replicated.definition(workflow) : (workflow as Workflow),
          inputs,
          isSaved,
        ),
      'workflows.apply': ({ definition, dryRun }, { principal }) =>
        registry.apply(definition as Workflow, principal, dryRun),
      'workflows.remove': ({ name, dryRun }, { principal }) => registry.remove(name, principal, dryRun),
      'workflows.restore': ({ name, dryRun }, { principal }) => registry.restore(name, principal, dryRun),
      'workflows.adopt': ({ name, dryRun }, { principal }) => registry.adopt(name, principal, dryRun),
      'workflows.revert-node': (request, { principal }) => history.revert(request, principal),
      'workflows.list': async ({ name }, { principal }) => ({
        workflows: (await registry.list()).filter((one) => name === undefined || one.name === name),
        runs: runs.list(name).map((run) => runFor(principal, run)),
      }),
      'workflows.run': (input, { principal }) => runs.start(input, principal),
      'workflows.retry': (input, { principal }) => runs.retry(input, principal),
      'workflows.cancel': ({ run, dryRun }, { principal }) => runs.cancel(run, principal, dryRun),
      'workflows.show': async ({ run }, { principal }) => viewFor(principal, runs.view(await runs.find(run))),
      async *'workflows.watch'({ run, endOnly, mustSucceed }, { principal, signal }) {
        for await (const view of runs.watch(run, endOnly, signal)) {
          yield viewFor(principal, view);
          const progress = progressOf(view);
          if (mustSucceed && typeof progress === 'object') throw new Fault(errors.runInWrongState, progress.failure);
        }
      },
      async *'workflows.logs'({ run, step }, { signal }) {
        yield* readLogs(api, runs.view(await runs.find(run)), step, signal);
      },
      'workflows.approvals': () => runs.approvals(),
      'workflows.approve': (input, { principal }) => runs.approve(input, principal),
      'schedule-draft': ({ steps }) => schedules.draft(steps),
      'schedule-add': ({ sentence, steps }, { principal }) => schedules.add(sentence, steps, principal),
      schedules: () => schedules.list(),
      schedule: async ({ schedule }) => {
        const located = schedules.find(schedule);
        return { schedule: schedules.view(located), answers: await answersOf(located) };
      },
      'schedule-run': ({ schedule }, { principal }) => schedules.runNow(schedule, principal),
      'schedule-dismiss': ({ schedule }, { principal }) => schedules.dismiss(schedule, principal),
      'schedule-remove': ({ schedule }, { principal }) => schedules.remove(schedule, principal),
    },
    highRiskCommands: { 'workflows.grant': (grant) => grants.offer({ ...grant, origins: [...grant.origins] }) },
    rpc: {
      'workflows.claim-grant': (claim, { from }) => grants.claim(claim as GrantClaim, from),
      'workflows.attempt': ({ waitMs, ...request }, { from }) =>
        attempts.attempt(request as Parameters<Attempts['attempt']>[0], from, waitMs),
      'workflows.may-start': async ({ run, activity }) => {
        // This node's copy of the store may not have the run yet.
        await store.get('trusted/active');
        return (await attempts.meshPermitFor(run, activity as Activity)) !== undefined;
      },
      'workflows.permit': ({ run, workflow, ...permit }, { principal }) => {
        registry.permit(run, { ...permit, workflow: workflow as Workflow }, principal);
        return null;
      },
      'workflows.stop': (attempt) => attempts.stop(attempt),
    },
    streams: {
      'workflows.answers': ({ workflow }) => Readable.from(coordinator.answers.get(workflow) ?? []),
    },
    problems: () => [
      ...repositories.flatMap(statusProblems),
      ...authorProblems(platform, replicated, tied),
      ...runs.approvals().map(approvalProblem),
      ...[coordinator, localCoordinator].flatMap(({ stalled }) => (stalled === null ? [] : [stalledProblem(stalled)])),
    ],
    inventory: (outlook) => [
      ...outlook.outages.flatMap(({ node, change }) => workflowConsequences(tied, node, change)),
      ...dependantItems(outlook, (holder) =>
        replicated.saved
          .list()
          .filter(
            ({ key, value }) =>
              dependsOn(value.author, holder) ||
              tied.some(({ name, origin }) => name === key && origin === holder.node),
          )
          .map(({ key }) => ({
            what: `workflow ${key}`,
            ends: true,
            next: `robonet workflow adopt ${key}`,
            adoption: { method: 'workflows.adopt' as const, input: { name: key } },
          })),
      ),
    ],
    obligations: () => scheduleObligations(replicated, platform.clock.wall()),
    metrics: () => samples(replicated, runs.approvals().length),
    stop: async () => {
      await Promise.all(cleanUps.map(async (cleanUp) => cleanUp()));
    },
  };
}
