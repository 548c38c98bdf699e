/** Each schedule is a saved workflow with one step, and an approval for what that step may do. */
import { describeCron } from '#core/terminal/cron.ts';
import { AUTO_UPDATE_PREFIX } from '#agent/features/work/workflows/public/schedule-draft.ts';
import type { Api, ParsedInputOf } from '#agent/platform/contract/contract.ts';
import type { Principal } from '#agent/platform/contract/principal.ts';
import type { Platform } from '#agent/platform/feature.ts';
import { advise, inTerminal, listing } from '#core/errors/advice.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault, ignoreFault, isFault } from '#core/errors/fault.ts';
import { systemTimeZone } from '#core/node/time-zone.ts';
import { formatLimit } from '#core/terminal/duration.ts';
import type { NodeView } from '#mesh/node/state/views.ts';
import { nodeProgress, type NodeSchedule, type Overview } from './contract.ts';
import type { Scheduled } from './public/schemas.ts';
import { stopped } from './public/errors.ts';
import { AUTOUPDATE_LIMITS as LIMITS } from './limits.ts';
import {
  isCovered,
  mustBeOnline,
  type NodePolicy,
  nodePolicyOf,
  NODES_KEY,
  NODES_WORKFLOW,
  type Records,
  UNCHECKED,
} from './records.ts';
import { describePolicy } from './request-text.ts';

const APP_PREFIX = `${AUTO_UPDATE_PREFIX}app-`;
const DEFAULT_CRONS = { app: '0 4 * * *', nodes: '0 2 * * 0' } as const;

type AppSchedule = Overview['apps'][number];
type SavedSchedule = Pick<Scheduled, 'description' | 'nextAt' | 'workflow'> & { readonly tiedTo?: string };
type Workflow = ParsedInputOf<Api['workflows.apply']>['definition'];

export class Schedules {
  /** The platform that acts for the caller, who becomes the workflow's author. */
  readonly #platform: Platform;
  readonly #records: Records;

  constructor(platform: Platform, records: Records) {
    this.#platform = platform;
    this.#records = records;
  }

  async ofApp(input: ParsedInputOf<Api['autoupdate.schedule-app']>, by: Principal): Promise<Scheduled> {
    const { api, members } = this.#platform;
    const { name, isOff, reason, dryRun } = input;
    const workflow = APP_PREFIX + name;
    const delegate = (): Promise<{ request: string | null; warnings: string[] }> =>
      api.call('services.delegate-updates', { name, isOff, reason, dryRun });
    if (isOff) {
      await this.#remove(workflow, dryRun);
      return { workflow, description: `stop updating ${name}`, nextAt: null, ...(await delegate()) };
    }
    const [view] = await api.call('services.list', { name });
    if (view?.spec.containers === undefined)
      throw stopped(`${name} runs no image`, advise`Name an app from ${listing('app list')}.`);
    const before = (await this.#records.apps.get(name))?.value ?? UNCHECKED;
    const { cron = before.cron ?? DEFAULT_CRONS.app, minAgeMs = before.minAgeMs, timezone = systemTimeZone() } = input;
    const age = minAgeMs === 0 ? '' : `, once they are ${formatLimit(minAgeMs)} old`;
    const description = `install the newer images of ${name} ${describeCron(cron)} (${timezone})${age}`;
    const update = { call: 'autoupdate.run-app', with: { name, minAgeMs }, repeatable: true, timeout: '20h' };
    const { tiedTo, ...saved } = await this.#save(
      { name: workflow, description, triggers: [{ cron, timezone }], steps: { update } },
      dryRun,
    );
    if (!dryRun) await this.#records.apps.as(by).put(name, { ...before, cron, timezone, minAgeMs });
    const { request, warnings } = await delegate();
    if (!dryRun) await this.#cancelOfflineRuns(workflow);
    const isTiedToLaptop = tiedTo !== undefined && members.self().capabilities?.sleeps === true;
    const sleeps = `Only ${tiedTo} can run the updates, and it sleeps. Use an admin's key, so that any voter can.`;
    return { ...saved, request, warnings: isTiedToLaptop ? [...warnings, sleeps] : warnings };
  }

  /** Deletes the schedule and the record of an app that was removed. Its approval has ended with the app. */
  async ofRemovedApp(name: string): Promise<void> {
    await this.#records.apps.delete(name);
    await this.#remove(APP_PREFIX + name, false);
  }

  async ofNodes(input: ParsedInputOf<Api['autoupdate.schedule-nodes']>): Promise<Scheduled> {
    const { store, members, clock } = this.#platform;
    const { isOff, reason, dryRun } = input;
    // This read waits until the node's copy of the store is current.
    await this.#records.nodePolicy.get('nodes');
    const before = nodePolicyOf(this.#platform, this.#records);
    if (isOff) {
      await this.#remove(NODES_WORKFLOW, dryRun);
      const description = "stop updating the nodes' packages";
      const writes = [{ kind: 'delete', key: NODES_KEY }] as const;
      const request =
        dryRun || before === undefined
          ? null
          : (await store.requestApproval({ writes }, reason ?? description)).request;
      return { workflow: NODES_WORKFLOW, description, nextAt: null, warnings: [], request };
    }
    const trigger = {
      cron: input.cron ?? before?.cron ?? DEFAULT_CRONS.nodes,
      timezone: input.timezone ?? before?.timezone ?? systemTimeZone(),
    };
    const on = input.on?.map((node) => members.find(node).aid) ?? before?.on ?? [];
    const policy = { ...trigger, on, mayReboot: input.mayReboot ?? before?.mayReboot ?? true, setAt: clock.wall() };
    const description = describePolicy(policy, (node) => members.get(node)?.name ?? node);
    const protections = await this.#protections(policy);
    // The node that runs this step reboots too. A retry continues the run, and repeats no node's update.
    const update = {
      call: 'autoupdate.run-nodes',
      with: { run: '${{ run.id }}' },
      repeatable: true,
      retry: { limit: 4, delay: '2s' },
      timeout: '12h',
    };
    const saved = await this.#save(
      { name: NODES_WORKFLOW, description, triggers: [{ ...trigger, catch_up: 'none' }], steps: { update } },
      dryRun,
    );
    const writes = [{ kind: 'put', key: NODES_KEY, value: policy }] as const;
    const request = dryRun
      ? null
      : (await store.requestApproval({ writes }, reason ?? "update the nodes' packages on a schedule")).request;
    const warnings = members
      .list()
      .filter((node) => mustBeOnline(this.#platform, this.#records, policy, node) && node.liveness !== 'up')
      .map(({ aid, name }) =>
        this.#records.unfinished.local.get(aid) === undefined
          ? `${name} is offline. The other nodes wait for it for up to ${formatLimit(LIMITS.absenceMs)}.`
          : `${name} is offline, and no node is updated on the schedule until it is back, because its update may be the cause.`,
      );
    return { ...saved, warnings: [...protections, ...warnings], request };
  }

  /**
   * Returns sentences that state how the covered nodes would undo a failed update. Throws if a node lacks the disk
   * space for that.
   */
  async #protections(policy: NodePolicy): Promise<string[]> {
    const { members, rpc } = this.#platform;
    const ask = async ({ aid, name }: NodeView): Promise<{ name: string; text: string }> => {
      const plan = await rpc.call(aid, 'autoupdate.protection', {}).catch(ignoreFault);
      if (plan?.can === false)
        throw stopped(`${name}: ${plan.text}`, inTerminal('Free that space, or leave the node out with --on.'));
      return { name, text: plan?.text ?? 'it did not say whether a failed update is undone' };
    };
    const covered = members.online().filter((node) => isCovered(policy, node));
    const groups = Map.groupBy(await Promise.all(covered.map(ask)), ({ text }) => text);
    return [...groups].map(([text, nodes]) => `${nodes.map(({ name }) => name).join(', ')}: ${text}.`);
  }

  async nodeSchedule(): Promise<NodeSchedule | null> {
    const { api, members } = this.#platform;
    const policy = nodePolicyOf(this.#platform, this.#records);
    if (policy === undefined) return null;
    const { workflows, runs } = await api.call('workflows.list', { name: NODES_WORKFLOW });
    const [workflow] = workflows;
    if (workflow === undefined) return null;
    const { cron, timezone, mayReboot } = policy;
    return {
      cron,
      timezone,
      mayReboot,
      nodes: members.list().flatMap((node) => (isCovered(policy, node) ? node.aid : [])),
      nextAt: workflow.nextAt,
      suspended: workflow.suspended ?? null,
      runningSince: runs.find(({ state }) => state === 'running')?.startedAt ?? null,
    };
  }

  async list(): Promise<Overview> {
    const { api, members, rpc } = this.#platform;
    const { workflows } = await api.call('workflows.list', {});
    const schedules = workflows.map(({ name, triggers, nextAt, suspended }) => ({
      workflow: name,
      schedule: suspended === undefined ? triggers.join(', ') : `suspended: ${suspended}`,
      nextAt,
    }));
    const services = await api.call('services.list', {});
    const recorded = schedules
      .filter(({ workflow }) => workflow.startsWith(APP_PREFIX))
      .flatMap((saved) => {
        const name = saved.workflow.slice(APP_PREFIX.length);
        const app = services.find((each) => each.name === name);
        if (app === undefined) return [];
        const suspension = this.#suspension(
          name,
          app.updatedBy,
          workflows.find((each) => each.name === saved.workflow)?.tiedTo,
        );
        const schedule = suspension === undefined ? saved : { ...saved, schedule: suspension, nextAt: null };
        const { minAgeMs, checkedAt, available, last } = this.#records.apps.local.get(name)?.value ?? UNCHECKED;
        return { name, ...schedule, minAgeMs, checkedAt, available, last };
      });
    const apps = await Promise.all(recorded.map(async (app) => ({ ...app, last: await this.#lastResult(app) })));
    const schedule = schedules.find(({ workflow }) => workflow === NODES_WORKFLOW);
    const policy = nodePolicyOf(this.#platform, this.#records);
    if (schedule === undefined || policy === undefined) return { apps, nodes: null };
    const covered = members.list().filter((node) => isCovered(policy, node));
    const progress = await Promise.all(
      covered.map(async ({ aid, name }) => ({
        node: name,
        last: await rpc
          .call(aid, 'autoupdate.progress', {})
          .then((last) => last && nodeProgress.parse(last))
          .catch((error: unknown) => (isFault(error) ? null : Promise.reject(error))),
      })),
    );
    return { apps, nodes: { ...schedule, progress } };
  }

  /**
   * Returns the app's last result, or the failure of a later workflow run. A run records no result itself if it fails
   * before its deployment, or if its node restarts.
   */
  async #lastResult({ workflow, last }: AppSchedule): Promise<AppSchedule['last']> {
    const { api } = this.#platform;
    const [run] = (await api.call('workflows.list', { name: workflow })).runs;
    if (run?.state !== 'failed' || run.startedAt <= (last?.at ?? 0)) return last;
    const { steps } = await api.call('workflows.show', { run: run.id });
    return {
      at: run.startedAt,
      outcome: 'failed',
      text: `the run failed: ${steps[0]?.note ?? 'the cause is unknown'}`,
    };
  }

  /**
   * Cancels the workflow's runs whose node is offline. Such a run waits for its node, and every later run would be
   * skipped meanwhile.
   */
  async #cancelOfflineRuns(workflow: string): Promise<void> {
    const { api, members } = this.#platform;
    const { runs } = await api.call('workflows.list', { name: workflow });
    for (const { id, state, origin } of runs) {
      const isOnline = members.online().some(({ aid }) => aid === origin);
      if (state === 'running' && !isOnline) await api.call('workflows.cancel', { run: id });
    }
  }

  #suspension(app: string, updatedBy: string | undefined, tiedTo: string | undefined): string | undefined {
    const command = `\`robonet auto-update app ${app}\``;
    if (updatedBy === undefined) return `suspended until ${command} is approved`;
    const isOnline = this.#platform.members.online().some(({ name }) => name === tiedTo);
    if (tiedTo === undefined || isOnline) return undefined;
    return `suspended while ${tiedTo} is offline (${command} with an admin's key lets any voter run it)`;
  }

  async #save(definition: Workflow, dryRun: boolean): Promise<SavedSchedule> {
    const { name, description, nextAt, tiedTo } = await this.#platform.api
      .call('workflows.apply', { definition, dryRun })
      .catch((error: unknown) => {
        if (!isFault(error, ERROR_CODE.invalidWorkflow)) throw error;
        throw new Fault(ERROR_CODE.invalidCommandLine, error.message.replace('triggers.0.cron', '--cron'), {
          next: inTerminal('Give minute, hour, day, month and weekday, as in --cron "0 4 * * *".'),
        });
      });
    return { workflow: name, description: description ?? '', nextAt, ...(tiedTo !== undefined && { tiedTo }) };
  }

  async #remove(name: string, dryRun: boolean): Promise<void> {
    const { api } = this.#platform;
    const { workflows } = await api.call('workflows.list', {});
    if (workflows.some((each) => each.name === name)) await api.call('workflows.remove', { name, dryRun });
  }
}
