/** `robonet config get|explain|history`. */
import { clientFor } from '#agent/cli/connection.ts';
import { EXIT } from '#core/errors/exit-codes.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { printable, renderPairs, renderTable } from '#core/terminal/table.ts';
import type { SettingView } from './contract.ts';
import { diffLines, showValue } from './public/diff-lines.ts';

type Nodes = readonly { readonly node: string; readonly settings: readonly SettingView[] }[];

export function settingsTable(nodes: Nodes, { output }: VerbContext): readonly string[] {
  const rows = nodes.flatMap(({ node, settings }) =>
    settings.map(({ key, value, source }) => [node, key, showValue(value), source].map(printable)),
  );
  return rows.length === 0 ? [] : renderTable(['NODE', 'KEY', 'VALUE', 'FROM'], rows, output.palette.dim);
}

export function get(invocation: Invocation, context: VerbContext): Promise<number> {
  return show(invocation, context, (nodes) => {
    const only =
      invocation.text('node') === undefined
        ? undefined
        : nodes[0]?.settings.find(({ key }) => key === invocation.argument(0));
    return only === undefined ? settingsTable(nodes, context) : [printable(showValue(only.value))];
  });
}

export function explain(invocation: Invocation, context: VerbContext): Promise<number> {
  return show(invocation, context, (nodes, description) => [
    ...(description === null ? [] : [description]),
    ...nodes.flatMap(({ node, settings }) => settings.flatMap((setting) => explanation(node, setting)).map(printable)),
  ]);
}

function explanation(node: string, { key, value, source, layers }: SettingView): readonly string[] {
  const rows = layers.map(
    ({ layer, value: own, version }) =>
      [
        layer,
        `${showValue(own)}${version === null ? '' : ` (version ${version})`}${layer === source ? '  <- in effect' : ''}`,
      ] as const,
  );
  return ['', `${key} on ${node} is ${showValue(value)}`, ...renderPairs(rows, '  ')];
}

async function show(
  invocation: Invocation,
  { output, signal }: VerbContext,
  render: (nodes: Nodes, description: string | null) => readonly string[],
): Promise<number> {
  const view = await clientFor(invocation).call(
    'config.get',
    { key: invocation.argument(0), node: invocation.text('node') },
    { signal },
  );
  output.document('config', view);
  output.line(...render(view.nodes, view.description));
  for (const { node, settings } of view.nodes)
    for (const { conflict } of settings)
      if (conflict !== null) output.note(printable(`Conflict on ${node}: ${conflict}.`));
  if (view.unreachable.length > 0) output.note(`No answer from ${view.unreachable.join(', ')}: offline, or too busy.`);
  return view.nodes.length === 0 ? EXIT.unavailable : EXIT.ok;
}

export async function history(invocation: Invocation, { output, signal }: VerbContext): Promise<undefined> {
  const key = invocation.argument(0);
  const all = await clientFor(invocation).call('config.history', {}, { signal });
  const changes = all.filter(
    ({ edits }) => key === undefined || edits.some((edit) => `${edit.key}.`.startsWith(`${key}.`)),
  );
  output.document('config-history', { changes });
  if (changes.length === 0) output.line('No changes.');
  for (const change of changes) {
    const { version, at, by, state, reason, reverts, waitingFor } = change;
    const details = [
      ...diffLines(change),
      ...reverts.map(({ node, why }) => `reverted on ${node}: ${why}`),
      ...waitingFor.map((node) => `waiting for ${node}`),
    ];
    const heading =
      `Version ${version}  ${new Date(at).toISOString().replace(/\.\d+/, '')}  ${by}  ${state}  ${reason}`.trimEnd();
    output.line(...[heading, ...details.map((line) => `  ${line}`)].map(printable));
  }
  return undefined;
}
