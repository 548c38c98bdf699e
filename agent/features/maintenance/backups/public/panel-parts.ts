/** The parts of the web page that show an app's backups, and the button that restores one. */
import { hostPathWarnings } from '#agent/features/deploy/services/public/host-data.ts';
import type { ServiceView } from '#agent/features/deploy/services/public/schemas.ts';
import { namesSet } from '#agent/features/deploy/volumes/public/node-sets.ts';
import type { Action, Cell, Details, Field, PanelRequest, Values } from '#agent/platform/contract/panel.ts';
import { changeAction } from '#agent/features/cluster/changes/public/action.ts';
import { restoreApp } from './changes.ts';

/** Shows the date of a backup as its plans and its list of files do. */
export const backupDateCell = ({ formatDate }: Pick<PanelRequest, 'formatDate'>, at: number | null): Cell =>
  at === null ? { text: 'never', tone: 'warning' } : formatDate(at);

export async function appBackupBlock(request: PanelRequest, { name, spec }: ServiceView): Promise<Details> {
  const backup = (await request.api.call('backups.apps', {})).find((each) => each.name === name);
  const { backedUpAt = null, since = null, isPartial = false, hasData = true } = backup ?? {};
  const isRestorable = backedUpAt !== null && spec.volumes !== undefined;
  return {
    kind: 'details',
    title: 'Backup',
    entries: [
      ['Last backup', backedUpAt === null && !hasData ? 'never' : backupDateCell(request, backedUpAt)],
      ['Oldest backup', since === null ? null : backupDateCell(request, since)],
      ['Backed up', isPartial ? { text: 'only in part', tone: 'warning', link: { panel: 'backups' } } : null],
      ['Next step', isRestorable || !hasData ? null : { text: 'Open Backups', link: { panel: 'backups' } }],
    ],
    actions: isRestorable ? [restoreAppAction(request, name, spec.mode === 'global')] : [],
  };
}

/** Returns the button that restores an app's data; for a global app, on one node or on all nodes. */
export function restoreAppAction(request: PanelRequest, app: string, isGlobal: boolean): Action {
  const { api, formatDate } = request;
  const inputOf = ({ set = app, backup = '' }: Values): Parameters<typeof restoreApp.plan>[0] => {
    const [, at, target] = /^(\d+) (.+)$/s.exec(backup) ?? [];
    return { name: namesSet(app, set) ? set : app, ...(target !== undefined && { from: { at: Number(at), target } }) };
  };
  return changeAction(api, restoreApp, inputOf, {
    label: 'Restore',
    subject: app,
    form: async () => [...(isGlobal ? [await nodeField(request, app)] : []), await dateField(request, app)],
    warnings: async () =>
      (await api.call('services.list', { name: app })).flatMap(({ spec }) => hostPathWarnings(spec)),
    show: ({ details = [], resolved: { at, source } }, { name }) => ({
      steps: [`Return the data of ${name} to ${source} ${formatDate(at)}.`, ...details],
    }),
    after: ({ result, details = [] }, _values, { name }) => ({
      message: [`The data of ${name} is back from the backup of ${formatDate(result?.at ?? 0)}.`, ...details].join(' '),
    }),
  });
}

async function nodeField({ api }: PanelRequest, app: string): Promise<Field> {
  const { volumes } = await api.call('volumes.inventory', {});
  const sets = new Set(volumes.map(({ service }) => service).filter((set) => set !== app && namesSet(app, set)));
  const nodes = [...sets].map((set) => ({ value: set, label: set.slice(app.length + 1) }));
  return { name: 'set', label: 'Node', choices: [...nodes, { value: app, label: 'All nodes' }] };
}

async function dateField({ api, formatDate }: PanelRequest, name: string): Promise<Field> {
  const { backups, unread } = await api.call('backups.dates', { name });
  const hasSeveralTargets = new Set(backups.map(({ target }) => target)).size > 1;
  const labels = backups.map(({ at, target }) =>
    hasSeveralTargets ? `${formatDate(at)}, in ${target}` : formatDate(at),
  );
  const choices = backups.map(({ at, target }, index) => {
    const label = labels[index] ?? '';
    const sameMinute = labels.filter((each) => each === label).length;
    const newer = labels.slice(0, index).filter((each) => each === label).length;
    return {
      value: `${at} ${target}`,
      label: sameMinute > 1 ? `${label} (${sameMinute - newer} of ${sameMinute})` : label,
    };
  });
  return {
    name: 'backup',
    label: 'Backup',
    // Without a scheduled backup, the plan says how to restore another one.
    choices: choices.length > 0 ? choices : [{ value: 'newest', label: 'The newest' }],
    hint: unread.map(({ target, cause }) => `The earlier backups in ${target} cannot be listed: ${cause}.`).join(' '),
  };
}
