/** `robonet plugin list`, `show` and `logs`. */
import type { AgentClient } from '#agent/api/client.ts';
import { clientFor } from '#agent/cli/connection.ts';
import type { Api, InputOf } from '#agent/platform/contract/contract.ts';
import type { Feature } from '#agent/platform/feature.ts';
import { assert } from '#core/errors/assert.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import { formatTimestamp } from '#core/node/command-line/timestamp.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { printable, renderPairs } from '#core/terminal/table.ts';
import type { PluginView } from '../model/schemas.ts';
import { describePlugin } from '../model/describe.ts';
import { PLUGIN_LIMITS as LIMITS } from '../model/limits.ts';

export async function viewOf(client: AgentClient, name: string, signal: AbortSignal): Promise<PluginView> {
  const [view] = await client.call('plugins.list', { name }, { signal });
  assert(view !== undefined, 'a named plugin is listed or refused');
  return view;
}

export async function listPlugins(
  features: readonly Feature[],
  invocation: Invocation,
  { output, signal }: VerbContext,
): Promise<undefined> {
  const plugins = await clientFor(invocation).call('plugins.list', {}, { signal });
  const builtIn = features.map(({ name }) => name);
  output.document('plugin-list', { plugins, builtIn });
  const rows = plugins.map(({ manifest: { name, version, tier }, signer, rating, nodes }) => [
    name,
    version,
    String(tier),
    printable(signer?.name ?? 'unsigned'),
    `${String(rating.score)}/6`,
    printable(nodes.map(({ node, state }) => (state === 'running' ? node : `${node} (${state})`)).join(', ')),
  ]);
  if (invocation.flag('builtIn')) rows.push(...builtIn.map((name) => [name, '-', '0', 'built in', '-', 'all']));
  const headings = ['PLUGIN', 'VERSION', 'TIER', 'PUBLISHER', 'RATING', 'NODES'];
  if (rows.length === 0) output.note('No plugin is installed. Create one with `robonet plugin new NAME`.');
  else output.table(headings, rows);
  output.note(...plugins.flatMap(resumeHint));
  return undefined;
}

export async function showPlugin(invocation: Invocation, { output, signal }: VerbContext): Promise<undefined> {
  const view = await viewOf(clientFor(invocation), invocation.argument(0) ?? '', signal);
  output.document('plugin', view);
  output.line(...renderPairs(describePlugin(view)));
  output.note(...resumeHint(view));
  return undefined;
}

function resumeHint({ manifest: { name }, nodes }: PluginView): readonly string[] {
  return nodes.some(({ state }) => state === 'disabled')
    ? [`${name} is disabled. Start it again with \`robonet plugin resume ${name}\`.`]
    : [];
}

export async function showLogs(invocation: Invocation, context: VerbContext): Promise<undefined> {
  const lines = Math.min(invocation.number('lines') ?? 0, LIMITS.logLinesMax);
  await printLogs(
    clientFor(invocation),
    { name: invocation.argument(0) ?? '', on: invocation.texts('on'), lines, follow: invocation.flag('follow') },
    context,
  );
  return undefined;
}

export async function printLogs(
  client: AgentClient,
  query: InputOf<Api['plugins.logs']>,
  { output, signal }: VerbContext,
): Promise<void> {
  for await (const line of client.stream('plugins.logs', query, { signal })) {
    output.document('plugin-log', line);
    output.line(printable(`${formatTimestamp(line.at)} ${line.node} | ${line.text}`));
  }
}
