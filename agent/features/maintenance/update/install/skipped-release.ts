/** Rolls back an update that skipped a release, if it would leave this node beside agents that are too old for it. */
import { listOf } from '#agent/platform/contract/answers.ts';
import { isTooOld, OLDEST_SUPPORTED } from '#agent/platform/peers/supported-releases.ts';
import type { MeshNode } from '#mesh/driver/mesh-node.ts';
import { compareReleases } from './offer.ts';
import { failTrial, ownTrial } from './trial.ts';

const NAMES_MAX = 3;

/**
 * Throws, and marks the trial as failed, if this is the first node of an old mesh to get this release. Call this before
 * any feature starts, so that the previous release finds its data unchanged. The peers have no links yet, so their
 * versions are those of their last links.
 */
export function refuseSkippedRelease(node: Pick<MeshNode, 'softwareOf' | 'status'>, stateDirectory: string): void {
  const trial = ownTrial(stateDirectory);
  // An owner who updates all nodes at once has stopped their agents, so the trial expects no peers.
  if (trial?.expected !== 'peers' || !isTooOld(trial.from.version)) return;
  const peers = node
    .status()
    .nodes.filter(({ self, liveness }) => !self && liveness !== 'left')
    .flatMap(({ aid, name }) => {
      const version = node.softwareOf(aid)?.split(' ')[1];
      return version === undefined ? [] : [{ name, version, signedAt: 0 }];
    });
  // A node that was away while its mesh was updated must be able to catch up.
  const isMeshUpdated = peers.some((peer) => compareReleases(peer, { ...trial.to, signedAt: 0 }) >= 0);
  const tooOld = peers.filter(({ version }) => isTooOld(version)).map(({ name }) => name);
  if (isMeshUpdated || tooOld.length === 0) return;
  // The previous agent reports at most 500 characters.
  const names = tooOld.length > NAMES_MAX ? `${String(tooOld.length)} other nodes` : listOf(tooOld);
  throw failTrial(
    stateDirectory,
    trial,
    `it cannot run beside the older roboNet on ${names}. Update every node to release ${OLDEST_SUPPORTED} first: ` +
      `run \`robonet update cancel\` if a rollout is open, then \`robonet update start\` with the file robonet-update.tar of ${OLDEST_SUPPORTED}`,
  );
}
