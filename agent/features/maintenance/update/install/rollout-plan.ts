/** Chooses the release that `update --everywhere` installs, and the nodes that need it. */
import { compareNodes } from '#agent/features/cluster/members/public/rollout/rule.ts';
import type { NodeView } from '#mesh/node/state/views.ts';
import { compareReleases, type Dated, type OfferBy, signedAt } from './offer.ts';
import type { Release } from './release.ts';

export interface RolloutPlan {
  readonly release: Release;
  /** The nodes to update, in rollout order. The local node is last, because the command is connected to it. */
  readonly targets: readonly NodeView[];
  /**
   * The nodes that are left out, with the reason. `isCurrent` is true for an offline node with the right version, of
   * which only the build is unknown.
   */
  readonly skipped: readonly { readonly node: NodeView; readonly why: string; readonly isCurrent: boolean }[];
}

/**
 * Chooses the newest release that a node runs, and the nodes to update to it. `own` is the release that the local agent
 * runs.
 */
export function planRollout(own: Release, nodes: readonly NodeView[], offers: readonly OfferBy[]): RolloutPlan {
  // An older agent still offers a release after it was rolled back.
  const running = offers.filter(({ node: { aid }, offer }) =>
    nodes.some(
      (node) =>
        node.aid === aid && (node.self ? own.build === offer.build : node.capabilities?.agentVersion === offer.version),
    ),
  );
  const newest = running
    .map(({ offer }): Dated => ({ ...offer, signedAt: signedAt(offer.signature) }))
    .reduce((best, next) => (compareReleases(next, best) > 0 ? next : best), { ...own, signedAt: 0 });
  const release = { version: newest.version, build: newest.build };
  const copies = running.filter(({ offer }) => offer.build === release.build);

  const targets: NodeView[] = [];
  const skipped: RolloutPlan['skipped'][number][] = [];
  for (const node of nodes.toSorted((a, b) => Number(a.self) - Number(b.self) || compareNodes(a, b))) {
    const version = node.self ? own.version : node.capabilities?.agentVersion;
    const hasVersion = version === release.version;
    const isSigned = copies.some(({ offer }) => offer.arch === archOf(node));
    // Nodes announce their version but not their build, which only their offer shows.
    const hasBuild = node.self ? own.build === release.build : copies.some((copy) => copy.node.aid === node.aid);
    const skip = (why: string, isCurrent = false): void => void skipped.push({ node, why, isCurrent });
    if (hasBuild || (hasVersion && !isSigned && !node.self)) continue;
    if (!node.self && node.liveness !== 'up') skip('it cannot be reached', hasVersion);
    else if (version !== undefined && compareReleases({ version, signedAt: 0 }, { ...release, signedAt: 0 }) > 0)
      skip(`it runs the newer version ${version}, of which no node has a signed copy`);
    else if (isSigned) targets.push(node);
    else skip(`no node has a signed copy of release ${release.version} (${release.build}) for ${archOf(node)}`);
  }
  return { release, targets, skipped };
}

export function archOf({ capabilities }: NodeView): string {
  return capabilities?.arch ?? 'unknown';
}
