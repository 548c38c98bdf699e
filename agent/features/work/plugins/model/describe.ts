/** A plugin's details in words, for `plugin show` and the web page. */
import { printable } from '#core/terminal/table.ts';
import type { PluginView, Release } from './schemas.ts';
import { listPermissions } from './manifest.ts';
import { describeTier } from './tiers.ts';

export function describeSigner({ signer }: Release): string {
  return signer === null ? 'unsigned' : `${signer.name} (${signer.key})`;
}

/**
 * Returns a plugin's details as pairs of a label and a line of text. Only the first line of each section has a label.
 */
export function describePlugin(view: PluginView): readonly (readonly [label: string, text: string])[] {
  const { manifest, nodes, rating } = view;
  const observed = nodes.map(({ behaviour }) => behaviour);
  const total = (field: 'calls' | 'crashes' | 'failures'): string =>
    `${field} ${String(observed.reduce((sum, each) => sum + each[field], 0))}`;
  const union = (field: 'denied' | 'used'): string[] => [...new Set(observed.flatMap((each) => each[field]))];
  const summaries = (entries: readonly (readonly [string, string])[]): string[] =>
    entries.map(([name, text]) => (text === '' ? name : `${name}: ${text}`));
  const permissions = listPermissions(manifest);
  const sections: Readonly<Record<string, readonly string[]>> = {
    Plugin: [`${manifest.name} ${manifest.version}`, manifest.description],
    Publisher: [describeSigner(view)],
    Tier: [describeTier(manifest.tier)],
    Permissions: permissions.length === 0 ? ['none'] : permissions,
    Skills: summaries(Object.entries(manifest.skills)),
    Queries: summaries(Object.entries(manifest.queries).map(([name, { summary }]) => [name, summary])),
    Nodes: nodes.map(({ node, state, version, detail }) =>
      [`${node}: ${state}`, detail, version === null ? null : `serving ${version}`]
        .filter((part) => part !== null)
        .join('; '),
    ),
    Observed: [
      `${total('calls')}, ${total('failures')}, ${total('crashes')}; permissions used: ${union('used').join(', ') || 'none'}`,
    ],
    Denied: union('denied'),
    Rating: [`${String(rating.score)} of 6, ${rating.text}`, ...rating.reasons],
    Previous: [view.previous.join(', ')],
  };
  return Object.entries(sections).flatMap(([heading, lines]) =>
    lines.filter((line) => line !== '').map((line, index) => [index === 0 ? heading : '', printable(line)] as const),
  );
}
