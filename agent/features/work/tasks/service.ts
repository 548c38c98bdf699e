/** The tasks feature inside the running agent. */
import { existsSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { accountedTo } from '#agent/platform/contract/activity.ts';
import { type Platform, type Service, wireHandlers } from '#agent/platform/feature.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { MINUTE, SECOND } from '#core/time/time.ts';
import { type SkillProvider, usesStore } from './execution.ts';
import type { Grants } from './grants.ts';
import type { TaskMethod } from './public/messages.ts';
import { touches } from './rights.ts';
import { hasRunningRecords } from './running-files.ts';
import type { SiteServer } from './site-server.ts';
import type { LocatedInputs, StoreOrder } from './store-files.ts';
import type { Tasks } from './tasks.ts';

const METHODS = [
  'task.busy?',
  'task.start',
  'task.read?',
  'task.write',
  'task.cancel',
  'task.dismiss',
  'task.copy',
] as const satisfies readonly TaskMethod[];

export function start(platform: Platform): Service<'tasks'> {
  const { node, streams, settings, stateDirectory, log } = platform;
  const folder = join(stateDirectory, 'tasks');
  let loaded: Promise<Tasks> | null = null;
  let isDraining = false;
  let providedSkills: SkillProvider | undefined;
  let grants: Promise<Grants> | undefined;
  const loadGrants = (): Promise<Grants> => {
    grants ??= import('./grants.ts').then((module) => new module.Grants(platform));
    return grants;
  };
  const open = async (): Promise<Tasks> => {
    const module = await import('./tasks.ts');
    return new module.Tasks({
      mesh: node,
      federation: node.federation,
      streams,
      spans: platform.spans,
      folder,
      storage: platform,
      launcher: async () => (await import('./in-image.ts')).withImages(await platform.workloads.launcher(), platform),
      onOrder: ({ proof }, from) =>
        platform.activity.record(from, 'tasks', accountedTo(platform.authority.ofPeer(from, proof))),
      watchRights: ({ proof }, from, onEnd) => platform.authority.watch(platform.authority.ofPeer(from, proof), onEnd),
      revocationOf: (operator) => platform.authority.revocationOf(operator),
      accessFor: async (order, from) => (await loadGrants()).accessFor(order, from),
      skills: settings.skills,
      providedSkills: (order) => providedSkills?.(order),
      attachStore: async (order) => (await import('./store-files.ts')).attachStore(platform.api, order),
      get isOpen() {
        return settings.tasks;
      },
      get runningPerOwnerMax() {
        return settings.tasks_per_user;
      },
      isDraining: () => isDraining,
      log,
    });
  };
  const locateInputs = async (order: StoreOrder): Promise<LocatedInputs> =>
    (await import('./store-files.ts')).locateInputs(platform.api, order);
  let siteServer: SiteServer | undefined;
  let opened: Tasks | undefined;
  const load = (): Promise<Tasks> => {
    loaded ??= open().then(
      (tasks) => {
        opened = tasks;
        return tasks;
      },
      (error: unknown) => {
        loaded = null;
        throw error;
      },
    );
    return loaded;
  };

  // Recovery starts at once if tasks must be resumed or killed; deleting old results can wait.
  const hasQueue = (statSync(`${folder}.queue`, { throwIfNoEntry: false })?.size ?? 0) > 0;
  const recover = (): void => {
    if (!platform.state.file({ name: 'results', path: folder }).isInUse) return;
    const next = 'Remove the cause, then restart the agent.';
    void platform.health
      .loop('recovering earlier tasks', { graceMs: 0, next })
      .run(async () => (await load()).killOrphans());
  };
  const recovery = systemClock.after(hasQueue || hasRunningRecords(folder) ? SECOND : MINUTE, recover).unref();
  return {
    streams: {
      async *'tasks.follow'({ id, offset }, { from }) {
        yield* (await load()).server.follow(id, offset, from);
      },
      async *'tasks.live'({ id }, { signal }) {
        yield* (await load()).runner.liveOutput(id, signal);
      },
      async *'tasks.input'({ id }, { upload }) {
        await (await load()).runner.pipeInput(id, upload);
        yield null;
      },
    },
    highRiskCommands: {
      'tasks.grant-run': async (run, { from }) => (await loadGrants()).grantRun(run, from),
      'tasks.grant-skill': async ({ skill, ...privileges }) => (await loadGrants()).grantSkill(skill, privileges),
      'tasks.revoke-skill': async ({ skill }) => (await loadGrants()).revokeSkill(skill),
    },
    touches,
    rpc: { 'tasks.skill-grants': async () => (await loadGrants()).list() },
    api: {
      'tasks.grants': async ({ on }, { signal }) => (await loadGrants()).gather(on, signal),
      async *'tasks.output'({ task, live, runsOn }, { signal }) {
        const tasks = await load();
        if (runsOn !== undefined) await tasks.followOnSite(task, runsOn);
        yield* tasks.output(task, live, signal);
      },
      async *'tasks.outputs'({ tasks }, { signal }) {
        yield* (await load()).outputs(tasks, signal);
      },
      'tasks.result': async ({ task }, { signal }) => (await load()).result(task, signal),
      'tasks.input': async ({ task }, { body, signal }) => (await load()).input(task, body, signal).then(() => null),
      run: async (request, { principal }) => {
        const { proof, name, key } = principal;
        const operator = key === undefined ? undefined : { name, key, index: node.credentials.commitIndex() };
        return (await load()).run(
          {
            ...request,
            owner: request.owner ?? name,
            proof,
            ...(usesStore(request) && (await locateInputs(request))),
          },
          operator,
        );
      },
      'run-all': async (request, { principal }) =>
        (await load()).runAll({
          ...request,
          proof: principal.proof,
          ...(usesStore(request) && { fromStore: (await locateInputs(request)).fromStore }),
        }),
      'place-set': async (constraints) => (await load()).placeSet(constraints),
      'task-read': async ({ task, offset, waitMs }) => (await load()).read(task, offset, waitMs),
      'task-write': async ({ task, offset, data }) => ({
        taken: await (await load()).write(task, offset, data === null ? null : Buffer.from(data, 'base64')),
      }),
      'task-cancel': async ({ task }) => (await load()).cancel(task),
      tasks: async (_, { principal }) => {
        const views = (await load()).list();
        // An argument may be a password.
        return principal.role === 'viewer'
          ? views.map((view) => ({ ...view, command: view.command.slice(0, 1) }))
          : views;
      },
    },
    wire: wireHandlers(METHODS, async (method, body, from) => (await load()).server.answer(method, body, from)),
    provides: {
      provideSkills: (provider) => {
        providedSkills = provider;
      },
      setDraining: (value) => {
        isDraining = value;
      },
      handOver: async () => (loaded === null && !existsSync(folder) ? null : (await load()).handOver),
      grantRun: async (run, from) => void (await loadGrants()).grantRun(run, from),
      answerSite: async (site, body) => {
        const [module, tasks] = await Promise.all([import('./site-server.ts'), load()]);
        siteServer ??= new module.SiteServer(tasks, node);
        return siteServer.answer(site, body);
      },
      runForSite: async (request) => (await import('./site-command.ts')).runForSite(await load(), request),
    },
    metrics: () => [
      {
        name: 'robonet_tasks_running',
        help: 'Tasks that run on this node.',
        type: 'gauge',
        value: opened?.runner.runningCount ?? 0,
      },
    ],
    stop: async () => {
      clearTimeout(recovery);
      await (await loaded)?.close();
    },
  };
}
