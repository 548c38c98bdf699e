/** This node's step in a rollout: downloads the release, restarts with it, and reports only after the trial. */
import { systemClock } from '#agent/platform/time/clock.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import type { Log } from '#core/log/log.ts';
import { buildIdentity } from '#core/node/build-identity.ts';
import { SECOND } from '#core/time/time.ts';
import type { MeshNode } from '#mesh/driver/mesh-node.ts';
import { readPushArgs } from '#mesh/ledger/push-args.ts';
import type { Executable } from './executable.ts';
import { fetchFirst } from './fetch.ts';
import { releaseInUse } from './kept.ts';
import { refuseOlder, signedAt, worthFetching } from './offer.ts';
import type { ReleaseExchange } from './release-exchange.ts';
import { hasPendingUpdate } from './pending.ts';
import { refusalOfPushed } from './pushed.ts';
import { trustedKeys } from './trusted-keys.ts';
import { expectedOf } from './update.ts';

export interface RolloutOptions {
  readonly node: MeshNode;
  readonly stateDirectory: string;
  readonly releases: ReleaseExchange;
  readonly executable: Executable;
  readonly log: Log;
}

/** Downloads the requested release, and stops the agent to install it. Returns only if that release already runs. */
export async function beginRolloutStep(
  { node, stateDirectory, releases, executable, log }: RolloutOptions,
  args: Uint8Array,
): Promise<void> {
  const wanted = readPushArgs(args);
  if (wanted === undefined) throw new Fault(ERROR_CODE.releaseDownloadFailed, 'the request names no release');
  if (wanted.build === buildIdentity.build) return;
  executable.checkReplaceable();
  const offers = (await releases.offers(process.arch)).filter(
    ({ offer }) => offer.build === wanted.build && offer.version === wanted.version,
  );
  const [first] = offers;
  if (first === undefined)
    throw new Fault(
      ERROR_CODE.releaseDownloadFailed,
      `no peer has release ${wanted.version} (${wanted.build}) for ${process.arch}`,
    );
  const inUse = releaseInUse(stateDirectory);
  const candidates = worthFetching(inUse, offers, trustedKeys());
  if (candidates.length === 0) {
    refuseOlder({ ...first.offer, signedAt: signedAt(first.offer.signature) }, inUse);
    throw new Fault(
      ERROR_CODE.releaseDownloadFailed,
      `the peers' copy of release ${wanted.version} (${wanted.build}) is not signed by a trusted key`,
    );
  }
  const note = (text: string): void => {
    log('info', `fetching release ${wanted.version}: ${text}`);
  };
  const source = { read: releases.download.bind(releases), stateDirectory, note, signal: new AbortController().signal };
  const offer = await fetchFirst(candidates, source, (candidate) => candidate.offer);
  executable.replace({ offer, expected: expectedOf(node.status()) });
  await new Promise(() => undefined);
}

/** Waits for the trial's result after the restart. Throws unless the requested release runs. */
export async function finishRolloutStep(
  { node, stateDirectory }: Pick<RolloutOptions, 'node' | 'stateDirectory'>,
  args: Uint8Array,
): Promise<void> {
  while (hasPendingUpdate(stateDirectory)) await systemClock.sleep(SECOND / 2);
  if (readPushArgs(args)?.build !== buildIdentity.build)
    throw new Fault(ERROR_CODE.releaseRolledBack, whyNotInstalled(node, stateDirectory));
}

export function whyNotInstalled(node: MeshNode, stateDirectory: string): string {
  const rollback = node.recentEvents(50).find(({ code }) => code === 'UPDATE_RETURNED');
  return refusalOfPushed(stateDirectory) ?? rollback?.text ?? 'the installation was interrupted';
}
