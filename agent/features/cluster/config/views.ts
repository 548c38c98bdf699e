/** Changes and settings as people see them, with names in place of identities. Pure. */
import type { Values } from '#agent/platform/config/values.ts';
import { showValue, diffLines } from './public/diff-lines.ts';
import type { ChangeView } from './public/schemas.ts';
import type { SettingView } from './contract.ts';
import { progressOf } from './history.ts';
import { LOCAL, type Resolution } from './layers.ts';
import type { Change, Edit, History } from './public/records.ts';

type Names = readonly { readonly aid: string; readonly name: string }[];

const SUMMARY_CHARACTERS_MAX = 150;

const nameOf = (aid: string, members: Names): string =>
  members.find((member) => member.aid === aid)?.name ?? `${aid.slice(0, 11)} (removed)`;

function layerName(scope: string, members: Names): string {
  if (scope === LOCAL) return 'config.yaml';
  return scope.startsWith('node:') ? `node ${nameOf(scope.slice('node:'.length), members)}` : scope.replace(':', ' ');
}

function editView(
  { scope, key, value = null, previous = null, overrides = null }: Edit,
  members: Names,
): ChangeView['edits'][number] {
  return { layer: layerName(scope, members), key, from: previous, to: value, overrides };
}

export function summarize({ edits, cancels }: Change, members: Names): string {
  const text = diffLines({ edits: edits.map((edit) => editView(edit, members)), cancels: cancels ?? null }).join('; ');
  return text.length > SUMMARY_CHARACTERS_MAX ? `${text.slice(0, SUMMARY_CHARACTERS_MAX)}...` : text;
}

export function viewChange(history: History, change: Change, members: Names): ChangeView {
  const { version, id, at, by, reason, edits, rollout, cancels = null } = change;
  const { state, waitingFor } = progressOf(history, change);
  const names = (aids: readonly string[]): string[] => aids.map((aid) => nameOf(aid, members));
  return {
    version,
    id,
    at,
    by,
    reason,
    state,
    cancels,
    edits: edits.map((edit) => editView(edit, members)),
    stages: rollout?.stages.map(names) ?? [],
    waitingFor: names(waitingFor),
    reverts: history.reports.flatMap((report) =>
      report.version === version && report.failure !== null
        ? [{ node: nameOf(report.aid, members), why: report.failure }]
        : [],
    ),
  };
}

export function conflictText({ key, layers, blocked }: Resolution, members: Names): string | null {
  if (blocked === undefined) return null;
  return `${key} stays ${showValue(layers.at(-1)?.value)} from config.yaml, although the ${layerName(blocked.scope, members)} layer says ${showValue(blocked.value)}`;
}

export function viewSettings(
  defaults: Values,
  resolutions: readonly Resolution[],
  members: Names,
): readonly SettingView[] {
  return [...new Set([...Object.keys(defaults), ...resolutions.map(({ key }) => key)])].sort().map((key) => {
    const resolution = resolutions.find((each) => each.key === key) ?? { key, layers: [], blocked: undefined };
    const fallback = { layer: 'default', value: defaults[key] ?? null, version: null };
    const layers = resolution.layers.map(({ scope, value, version }) => ({
      layer: layerName(scope, members),
      value,
      version: scope === LOCAL ? null : version,
    }));
    const { layer: source, value } = layers.at(-1) ?? fallback;
    return { key, value, source, layers: [fallback, ...layers], conflict: conflictText(resolution, members) };
  });
}
