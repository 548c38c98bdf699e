/** Loads the panels of all features and turns their blocks into what the browser gets. */
import { createHash } from 'node:crypto';
import { authorize } from '#agent/api/roles.ts';
import type { StatusAnswer } from '#agent/lib/status/status-answer.ts';
import { readCheckedStatus } from '#agent/lib/status/read-status.ts';
import type { ApiCaller, ApiMethodSpec } from '#agent/platform/contract/contract.ts';
import type { Feature } from '#agent/platform/feature.ts';
import type { Action } from '#agent/platform/contract/panel.ts';
import { Fault } from '#core/errors/fault.ts';
import { HOUR, SECOND } from '#core/time/time.ts';
import { errors } from './errors.ts';
import { alertsPanel } from './panels/alerts.ts';
import { approvalsPanel } from './panels/approvals.ts';
import { logsPanel, timelinePanel } from './panels/logs.ts';
import { overviewPanel } from './panels/overview.ts';
import { type CorePanel, failureBlock, type Snapshot, type Tiles } from './panels/shared.ts';
import { tasksPanel } from './panels/tasks.ts';
import { trustPanel } from './panels/trust.ts';
import type { Button, Page, PageBlock, Route } from './panels/protocol.ts';
import { recent } from './recent.ts';
import type { Session } from './session.ts';

const CORE_PANELS = [overviewPanel, alertsPanel, approvalsPanel, tasksPanel, trustPanel, timelinePanel, logsPanel];

export class Pages {
  readonly #session: Session;
  readonly #panels: readonly CorePanel[];
  readonly #methods: ReadonlyMap<string, ApiMethodSpec>;
  readonly #metrics = recent(5 * SECOND, () => this.#session.client.call('metrics.current', {}));
  readonly #health = recent(3 * SECOND, () => readCheckedStatus(this.#session.client));
  readonly #alerts = recent(SECOND, () => this.#session.client.call('alerts.list', {}));

  private constructor(session: Session, panels: readonly CorePanel[], methods: ReadonlyMap<string, ApiMethodSpec>) {
    this.#session = session;
    this.#panels = panels;
    this.#methods = methods;
  }

  static async load(session: Session, features: readonly Feature[]): Promise<Pages> {
    const added = await Promise.all(features.map(async (feature) => (await feature.panels?.())?.panels ?? []));
    const methods = await Promise.all(
      features.map(async (feature) => Object.entries((await feature.contract?.())?.contract.api ?? {})),
    );
    return new Pages(session, [...CORE_PANELS, ...added.flat()], new Map(methods.flat()));
  }

  /** A panel that fails shows its error; only an unreachable mesh fails the whole page. */
  async render(route: Route, signal: AbortSignal): Promise<Page> {
    // The agent keeps the members' answers, and the status that follows includes them.
    await this.#health();
    const snapshot = await this.#snapshot(await this.#session.status());
    const blocks = await this.#session.whileReachable(
      this.#load(route, snapshot, signal).catch((error: unknown) => [failureBlock(error)]),
    );
    const { mesh, self } = snapshot.status;
    return {
      mesh: mesh?.name ?? 'No mesh',
      via: self.name,
      operator: this.#session.operatorText,
      panels: this.#panels.map((panel) => ({
        id: panel.id,
        title: panel.title,
        search: panel.search,
        badge: panel.badge?.(snapshot) ?? 0,
      })),
      blocks: blocks.map((block) => this.#withButtons(block)),
    };
  }

  /** Loads the panel again, so the browser can run only what the panel offers now. */
  async findAction(route: Route, id: string, signal: AbortSignal): Promise<Action> {
    const blocks = await this.#load(route, await this.#snapshot(await this.#session.status()), signal);
    const action = blocks
      .flatMap((block) =>
        block.kind === 'table'
          ? block.rows.flatMap(({ actions = [] }) => actions)
          : block.kind === 'details'
            ? (block.actions ?? [])
            : [],
      )
      .find((each) => idOf(each) === id);
    if (action === undefined) throw new Fault(errors['RN-UI-002'], 'this action is no longer available');
    return action;
  }

  async #snapshot(status: StatusAnswer): Promise<Snapshot> {
    return {
      status,
      alerts: (await this.#alerts())?.alerts,
      metrics: async () => (await this.#metrics())?.nodes ?? [],
    };
  }

  async #load(
    { panel, item, query = '', sinceMs = HOUR }: Route,
    snapshot: Snapshot,
    signal: AbortSignal,
  ): Promise<readonly PageBlock<Action>[]> {
    const found = this.#panels.find(({ id }) => id === panel);
    if (found === undefined)
      throw new Fault(errors['RN-UI-002'], `there is no page "${panel}"`, { next: 'Choose one from the menu.' });
    const { client } = this.#session;
    // Cancelling a call closes an operator's connection, so only streams, which may not end, are cancelled.
    const api: ApiCaller = {
      call: client.call,
      stream: (method, input, options) => client.stream(method, input, { signal, ...options }),
    };
    // A failing tile leaves the overview intact; the feature's own page shows the error.
    const tiles: Tiles = async () =>
      (
        await Promise.all(this.#panels.map(async (each) => (await each.tile?.(api).catch(() => undefined)) ?? []))
      ).flat();
    return found.load({ ...snapshot, api, item, query, sinceMs, tiles });
  }

  #withButtons(block: PageBlock<Action>): PageBlock {
    const buttons = (actions: readonly Action[] = []): readonly Button[] =>
      actions
        .filter((action) => this.#mayRun(action))
        .map((action) => ({
          id: idOf(action),
          label: action.label,
          confirm: action.confirm,
          fields: action.fields,
          danger: action.danger,
        }));
    if (block.kind === 'table')
      return { ...block, rows: block.rows.map(({ cells, actions }) => ({ cells, actions: buttons(actions) })) };
    return block.kind === 'details' ? { ...block, actions: buttons(block.actions) } : block;
  }

  /** Only hides buttons; the agent checks the role of every call. */
  #mayRun({ method }: Action): boolean {
    const spec = this.#methods.get(method === 'answer' ? 'approvals.endorse' : method);
    try {
      if (spec !== undefined) authorize({ kind: 'operator', name: '', role: 'local', ...this.#session.operator }, spec);
      return spec !== undefined;
    } catch {
      return false;
    }
  }
}

function idOf({ method, input }: Action): string {
  return createHash('sha256')
    .update(JSON.stringify([method, input]))
    .digest('base64url')
    .slice(0, 22);
}
