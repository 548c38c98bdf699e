/** The versions of an app: what each one changed, and the buttons that return to it. */
import { lossesAndRisksOf, stepSentences } from '#agent/features/cluster/changes/public/wording.ts';
import { fieldDiffs } from '#agent/features/deploy/services/public/difference.ts';
import { deployAction } from '#agent/features/deploy/services/public/panel-parts.ts';
import {
  fieldSentence,
  RESTORE_SENTENCE,
  SET_ASIDE_SENTENCE,
} from '#agent/features/deploy/services/public/plan-texts.ts';
import type { HistoryEntry, ServiceView, VersionView } from '#agent/features/deploy/services/public/schemas.ts';
import type { ApiCaller } from '#agent/platform/contract/contract.ts';
import type { Action, Difference, PanelRequest, Row, Table } from '#agent/platform/contract/panel.ts';
import { ignoreFault } from '#core/errors/fault.ts';
import { mountedDifferences, sourceDifferences } from './file-differences.ts';

const PAGE_ROWS = 5;
const CHANGES_SHOWN = 3;
const VERSION_STATES = {
  current: { text: 'current', tone: 'active' },
  replaced: { text: 'earlier', tone: 'muted' },
  unproven: { text: 'earlier', tone: 'muted' },
  failed: { text: 'failed', tone: 'critical' },
} as const;

export async function versionsTable(request: PanelRequest, app: ServiceView): Promise<Table> {
  const { api } = request;
  const { name } = app;
  const versions = await api.call('services.versions', { name });
  const history = await api.call('services.history', { name });
  const rows = versions.toReversed().map((view): Row => {
    const { at, author, state, images, snapshot } = view;
    const index = history.findIndex((entry) => entry.at === at);
    const before = history[index - 1];
    const after = history[index];
    const changes = changeSentences(before, after);
    const more = changes.length > CHANGES_SHOWN ? [`And ${changes.length - CHANGES_SHOWN} more.`] : [];
    const canReturn = state !== 'current' && state !== 'failed';
    // After a failed update, the version from before it is current again, but its data is not.
    const awaitsChoice = state === 'current' && app.replicas.some((each) => each.awaitsChoiceAfter !== undefined);
    return {
      cells: [
        { value: at, unit: 'date' },
        VERSION_STATES[state],
        [...changes.slice(0, CHANGES_SHOWN), ...more].join(' '),
        author,
        { text: [...new Set(images.map(({ image }) => image))].join(', '), code: true },
      ],
      actions: [
        ...(before?.spec == null || after === undefined ? [] : [showChangesAction(api, before, after)]),
        ...(canReturn ? [rollBackAction(request, app, view, null)] : []),
        ...((canReturn || awaitsChoice) && snapshot !== null ? [rollBackAction(request, app, view, snapshot.at)] : []),
      ],
    };
  });
  const columns = ['Deployed', 'State', 'Change', 'By', 'Images'];
  return { kind: 'table', title: 'Versions', columns, rows, pageRows: PAGE_ROWS, empty: 'None is recorded.' };
}

/** Returns no sentence if the history no longer has the definition before the change. */
function changeSentences(earlier: HistoryEntry | undefined, after: HistoryEntry | undefined): string[] {
  const before = earlier?.spec;
  if (after?.action === 'created' || before === null) return ['Install it.'];
  if (after?.spec == null || before === undefined) return [];
  const diffs = fieldDiffs(before, after.spec).filter(({ field }) => field !== 'generation');
  const all = diffs.map((each) => (/^secrets?$/.test(each.field) ? 'Store new private values.' : fieldSentence(each)));
  if (all.length > 0) return [...new Set(all)];
  // Hidden values look alike.
  return [before.generation === after.spec.generation ? 'Change its variables.' : 'Restart it.'];
}

/** Returns undefined if the mesh lacks the files of either version. */
async function changedFiles(
  api: ApiCaller,
  name: string,
  from: string | null,
  to: string | null,
): Promise<Difference[] | undefined> {
  if (from === null || to === null) return undefined;
  const [before, after] = await Promise.all(
    [from, to].map((version) => api.call('services.source', { name, version }).catch(ignoreFault)),
  );
  return before == null || after == null ? undefined : sourceDifferences(before, after);
}

function showChangesAction(api: ApiCaller, before: HistoryEntry, after: HistoryEntry): Action {
  const { name, version } = after;
  return {
    label: 'Show changes',
    method: 'services.source',
    input: { name, version: version ?? undefined },
    opens: () => ({ message: '', link: { panel: 'apps', item: name, section: 'settings' } }),
    async preview() {
      const differences = await changedFiles(api, name, before.version, version);
      const unknown = differences === undefined ? ['The mesh does not have the files of both versions.'] : [];
      return { isReport: true, steps: [...changeSentences(before, after), ...unknown], differences: differences ?? [] };
    },
  };
}

/** `dataAt` is the time to which the data returns, or null if it stays. */
function rollBackAction(
  { api, formatDate }: PanelRequest,
  { name, spec, version: present }: ServiceView,
  { version, at }: VersionView,
  dataAt: number | null,
): Action {
  const withData = dataAt !== null;
  const step = `return ${name} to ${at === null ? 'an earlier version' : `its version of ${formatDate(at)}`}`;
  const losses = withData ? [`The data of ${name} returns to ${formatDate(dataAt)}. ${SET_ASIDE_SENTENCE}`] : [];
  return deployAction(
    api,
    name,
    { kind: 'rollback', version, withData },
    {
      label: withData ? 'Roll back with data' : 'Roll back',
      async show(plan) {
        const details = [...(withData ? [] : ['Its data stays as it is.']), ...(plan.details ?? [])];
        // `losses` says both with the date.
        const isOther = (text: string): boolean => !withData || ![RESTORE_SENTENCE, SET_ASIDE_SENTENCE].includes(text);
        const steps = plan.resolved.lines.length > 0 ? [step] : plan.steps;
        return {
          losses,
          steps: stepSentences({ ...plan, steps, details: details.filter(isOther) }),
          warnings: lossesAndRisksOf(plan).warnings.filter(isOther),
          differences:
            (await changedFiles(api, name, present, version)) ?? mountedDifferences(spec, plan.resolved.spec),
        };
      },
    },
  );
}
