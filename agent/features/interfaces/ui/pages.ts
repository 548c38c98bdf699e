/** Loads the panels of all features and turns their blocks into what the browser gets. */
import { entriesOf } from '#agent/features/cluster/status/public/entries.ts';
import { isReservedFile } from '#agent/features/storage/objects/public/reserved-files.ts';
import { hash } from 'node:crypto';
import { authorize } from '#agent/platform/policy/roles.ts';
import { readCheckedStatus } from '#agent/features/cluster/status/public/read-status.ts';
import type { ApiCaller, ApiMethodSpec } from '#agent/platform/contract/contract.ts';
import type { Feature } from '#agent/platform/feature.ts';
import type { Action, Cell, Link, Notice } from '#agent/platform/contract/panel.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { Fault } from '#core/errors/fault.ts';
import { errorReport } from '#core/node/command-line/report.ts';
import { HOUR, SECOND } from '#core/time/time.ts';
import { appsPanel } from './apps/apps-panel.ts';
import { appFilesPanel } from './apps/files-panel.ts';
import { catalogPanel } from './apps/catalog-panel.ts';
import { withProgress } from './checklist.ts';
import { devicesPanel } from './devices-panel.ts';
import { lockOutWarning } from './device-actions.ts';
import { errors } from './errors.ts';
import { controlsFor, withPageAdvice } from './panels/advice.ts';
import { alertsPanel } from './panels/alerts.ts';
import { approvalsPanel } from './panels/approvals.ts';
import { logsPanel, timelinePanel } from './panels/logs.ts';
import { overviewPanel } from './nodes/overview.ts';
import { releaseFilePanel, updatesPanel } from './nodes/updates-panel.ts';
import { type Blocks, type CorePanel, failureBlock, type Snapshot, type Tiles } from './panels/shared.ts';
import { tasksPanel } from './panels/tasks.ts';
import { trustPanel } from './panels/trust.ts';
import { formatDate, knownTimeZone } from './panels/dates.ts';
import { noticeOf, problemNotices } from './panels/problems.ts';
import {
  ADVANCED_PANEL,
  type Button,
  type Failure,
  MORE_PANEL,
  type Page,
  type PageBlock,
  type Route,
  START_PANEL,
  VERBATIM_PANELS,
} from './panels/protocol.ts';
import { FLEET_PANELS } from './panels/nearby.ts';
import { recent } from './recent.ts';
import { operatorText, type Session } from './session.ts';

/** The menus have no content of their own, because the browser draws them from the list of panels. */
const morePanel: CorePanel = { id: MORE_PANEL, title: 'More', load: () => Promise.resolve([{ kind: 'toolbar' }]) };
const advancedPanel: CorePanel = {
  ...morePanel,
  id: ADVANCED_PANEL,
  title: 'Advanced',
  summary: 'Services, automation, trust between nodes and raw settings. Running apps needs none of these.',
};
const setupPanel: CorePanel = { id: 'setup', title: 'Set-up', load: ({ checklist }) => checklist() };
const CHECKLIST = ['devices', 'disks', 'backups', 'receivers', 'releases', 'recovery'];

const CORE_PANELS = [
  appsPanel,
  setupPanel,
  catalogPanel,
  appFilesPanel,
  overviewPanel,
  updatesPanel,
  releaseFilePanel,
  alertsPanel,
  approvalsPanel,
  tasksPanel,
  trustPanel,
  timelinePanel,
  logsPanel,
  devicesPanel,
  morePanel,
  advancedPanel,
];

export class Pages {
  readonly #session: Session;
  readonly #panels: readonly CorePanel[];
  readonly #methods: ReadonlyMap<string, ApiMethodSpec>;
  readonly #metrics = recent(5 * SECOND, () => this.#session.client.call('metrics.current', { skipRemote: true }));
  readonly #apps = recent(3 * SECOND, () => this.#session.client.call('services.list', { skipRemote: true }));
  readonly #nearbyHealth = recent(3 * SECOND, () => this.#session.client.call('status.checked', { skipRemote: true }));
  readonly #health = recent(3 * SECOND, () => readCheckedStatus(this.#session.client));
  readonly #alerts = recent(SECOND, () => this.#session.client.call('alerts.list', {}));
  /** The buttons of the latest failure that had any. No panel has them, and they last until an action begins. */
  #ofFailure: readonly Action[] = [];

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

  /** Builds the page of a route. A panel that fails shows its error; only an unreachable mesh fails the whole page. */
  async render(route: Route, signal: AbortSignal): Promise<Page> {
    const snapshot = await this.#snapshot(route);
    const blocks = await this.#session.whileReachable(
      this.#load(route, snapshot, signal).catch((error: unknown) => [failureBlock(error)]),
    );
    // Without apps, the start page has the checklist, which shows these itself.
    const hasChecklist = blocks.some(({ kind }) => kind === 'checklist');
    const hidden = hasChecklist ? ['ALERT_RECEIVER_MISSING', 'DISK_UNUSED'] : [];
    const { mesh, self, problems } = snapshot.status;
    return {
      mesh: mesh?.name ?? 'No mesh',
      via: self.name,
      operator: operatorText(this.#session),
      panels: this.#panels.map((panel) => ({
        id: panel.id,
        title: panel.title,
        summary: panel.summary,
        parent: panel.parent,
        search: panel.search,
        badge: panel.badge?.(snapshot) ?? 0,
      })),
      // A problem's text may hold a count or a duration that keeps changing.
      problems: entriesOf(problems).map(({ code, nodes, text, plain }) => ({
        id: [code, nodes, text.replace(/\b\d[\d.]* ?\w*/g, '')].join(),
        text: plain?.headline ?? text,
      })),
      blocks: [...problemBlocks(this.#session.client, route, snapshot, hidden), ...blocks].map((block) =>
        this.#withButtons(VERBATIM_PANELS.includes(route.panel) ? block : this.#withAdvice(block)),
      ),
    };
  }

  /** Returns an error as the page shows it, with the buttons of those remedies that the role may use. */
  failureOf(error: unknown): Failure {
    const { remedies, ...report } = errorReport(error);
    const { actions = [], link } = controlsFor(this.#session.client, remedies);
    const permitted = actions.filter(({ method }) => this.#mayCall(method));
    if (permitted.length > 0) this.#ofFailure = permitted;
    const { next, inTerminal } = this.#advised({ tone: 'critical', text: report.message, ...report, remedies });
    return { error: { ...report, next, inTerminal, link, actions: permitted.map(buttonOf) } };
  }

  /** Withdraws the buttons of the latest failure, because an action is about to change what they refer to. */
  withdrawFailure(): void {
    this.#ofFailure = [];
  }

  /**
   * Returns the action of a clicked button. It loads the panel again, so the browser can run only what the panel offers
   * now, and the remedies of the latest failure.
   */
  async findAction(
    { route, id }: { readonly route: Route; readonly id: string },
    signal: AbortSignal,
  ): Promise<Action> {
    const remedy = this.#ofFailure.find((each) => idOf(each) === id && this.#mayCall(each.method));
    if (remedy !== undefined) return remedy;
    const snapshot = await this.#snapshot(route);
    const blocks = [
      ...problemBlocks(this.#session.client, route, snapshot),
      ...(await this.#load(route, snapshot, signal)),
    ];
    const action = blocks
      .flatMap(partsWithActions)
      .flatMap(({ actions = [] }) => actions)
      .find((each) => idOf(each) === id && this.#mayCall(each.method));
    if (action === undefined) throw new Fault(errors.pageOutOfDate, 'this has changed since the page showed it');
    return action;
  }

  async #snapshot({ panel }: Route): Promise<Snapshot> {
    // The agent caches the nodes' health responses, so the status that is read next includes them.
    await (FLEET_PANELS.includes(panel) ? this.#nearbyHealth() : this.#health());
    return {
      status: await this.#session.status(),
      operator: this.#session.operator?.name ?? '',
      alerts: (await this.#alerts())?.alerts,
      metrics: async () => (await this.#metrics())?.nodes ?? [],
      apps: this.#apps,
    };
  }

  async #load(
    { panel, item, section, query = '', sinceMs = HOUR, timeZone: asked, isByAddress }: Route,
    snapshot: Snapshot,
    signal: AbortSignal,
  ): Promise<readonly PageBlock<Action>[]> {
    const found = this.#panels.find(({ id }) => id === panel);
    if (found === undefined)
      throw new Fault(errors.pageOutOfDate, `there is no page "${panel}"`, { next: 'Choose one from the menu.' });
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
    const timeZone = knownTimeZone(asked);
    const dateOf = (at: number): string => formatDate(at, systemClock.wall(), timeZone);
    const request = { ...snapshot, api, item, section, query, sinceMs, timeZone, formatDate: dateOf };
    const parts = CHECKLIST.flatMap((id) => this.#panels.filter((each) => each.id === id));
    const checklist = async (): Promise<Blocks> => {
      const steps = parts.map(async (each) => (await each.checklist?.(request).catch(failureBlock)) ?? []);
      return withProgress((await Promise.all(steps)).flat());
    };
    const blocks = await found.load({ ...request, tiles, checklist });
    const mayBeLockedOut = isByAddress === true && this.#mayCall('ui.add-device');
    return mayBeLockedOut ? [...(await lockOutWarning(api)), ...blocks] : blocks;
  }

  #withAdvice(block: PageBlock<Action>): PageBlock<Action> {
    return block.kind === 'notices' ? { ...block, notices: block.notices.map((each) => this.#advised(each)) } : block;
  }

  #advised(notice: Notice): Notice {
    return withPageAdvice(this.#session.client, notice, (method) => this.#mayCall(method));
  }

  #withButtons(block: PageBlock<Action>): PageBlock {
    const convert = <Part extends HasActions>({
      actions = [],
      ...rest
    }: Part): Omit<Part, 'actions'> & { actions: Button[] } => ({
      ...rest,
      actions: actions
        .filter(({ method }) => this.#mayCall(method))
        .map(buttonOf)
        .filter(({ id }, index, all) => all.findIndex((each) => each.id === id) === index),
    });
    if (block.kind === 'table') {
      const rows = block.rows.map((row) => ({
        ...convert(row),
        cells: row.cells.map((cell) => this.#permitted(cell)),
      }));
      return { ...convert(block), rows };
    }
    if (block.kind === 'cards') return { ...block, cards: block.cards.map(convert) };
    if (block.kind === 'notices') {
      const notices = block.notices.map((each) =>
        convert(this.#mayOpen(each.link) ? each : { ...each, link: undefined }),
      );
      return { ...block, notices };
    }
    if (block.kind === 'details') return convert(block);
    if (block.kind !== 'toolbar') return block;
    return {
      ...convert(block),
      links: (block.links ?? []).filter(({ method }) => method === undefined || this.#mayCall(method)),
      upload: this.#mayCall(isReservedFile(block.upload ?? '') ? 'update.start' : 'objects.put')
        ? block.upload
        : undefined,
      volumeUpload: this.#mayCall('volumes.write-file') ? block.volumeUpload : undefined,
    };
  }

  /** Returns the cell without a link that the role cannot follow. */
  #permitted(cell: Cell): Cell {
    if (cell === null || typeof cell !== 'object' || !('text' in cell) || this.#mayOpen(cell.link)) return cell;
    return { ...cell, link: undefined };
  }

  #mayOpen(link: Link | undefined): boolean {
    const method = link && this.#panels.find(({ id }) => id === link.panel)?.method;
    return method === undefined || this.#mayCall(method);
  }

  /**
   * Whether the session's role may call a method, which decides if its button is shown. The agent also checks the role
   * of every call.
   */
  #mayCall(method: string): boolean {
    const spec = this.#methods.get(method === 'answer' ? 'approvals.endorse' : method);
    try {
      if (spec !== undefined) authorize({ kind: 'operator', name: '', role: this.#session.roleFor(method) }, spec);
      return spec !== undefined;
    } catch {
      return false;
    }
  }
}

function idOf({ label, method, input }: Action): string {
  return hash('sha256', JSON.stringify([label, method, input]), 'base64url').slice(0, 22);
}

interface HasActions {
  readonly actions?: readonly Action[];
}

function partsWithActions(block: PageBlock<Action>): readonly HasActions[] {
  if (block.kind === 'table') return [block, ...block.rows];
  if (block.kind === 'cards') return block.cards;
  if (block.kind === 'notices') return block.notices;
  return block.kind === 'details' || block.kind === 'toolbar' ? [block] : [];
}

function buttonOf(action: Action): Button {
  const { label, confirm, submit, fields, danger, primary, avoidedNode, form, preview } = action;
  const look = { label, confirm, submit, fields, danger, primary, avoidedNode };
  return { ...look, id: idOf(action), hasForm: form !== undefined, hasPreview: preview !== undefined };
}

/**
 * Returns the problem notices above a panel. The start page shows all problems, even if its panel fails. The Backups
 * page repeats those about backups, such as an overdue run.
 */
function problemBlocks(api: ApiCaller, { panel, item }: Route, { status }: Snapshot, hidden?: string[]): Blocks {
  if (panel === 'backups') {
    const problems = status.problems.filter(({ code }) => /^(?:BACKUP|RESTORE)_/.test(code));
    return [{ kind: 'notices', notices: problems.map((problem) => noticeOf(api, problem)) }];
  }
  return panel === START_PANEL && item === undefined
    ? [{ kind: 'notices', notices: problemNotices(api, status, hidden) }]
    : [];
}
