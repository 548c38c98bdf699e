/** This node's step in a rollout: downloads the release, restarts with it, and reports only after the trial. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { selfCommand } from '#agent/platform/host/self-command.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { Fault } from '#core/errors/fault.ts';
import type { Log } from '#core/log/log.ts';
import { buildIdentity } from '#core/node/build-identity.ts';
import { SECOND } from '#core/time/time.ts';
import type { MeshNode } from '#mesh/driver/mesh-node.ts';
import { readPushArgs } from '#mesh/ledger/push-args.ts';
import { RETURNED_NAME, TRIAL_NAME } from '#provisioner/plan/gate.ts';
import { packagedExecutablePath } from '#provisioner/target/paths.ts';
import { fetchFirst } from './fetch.ts';
import { releaseInUse } from './kept.ts';
import { refuseOlder, signedAt, worthFetching } from './offer.ts';
import type { ReleaseExchange } from './release-exchange.ts';
import { leavePushed } from './pushed.ts';
import { trustedKeys } from './trusted-keys.ts';
import { expectedOf } from './update.ts';

export interface RolloutOptions {
  readonly node: MeshNode;
  readonly stateDirectory: string;
  readonly releases: ReleaseExchange;
  /** Stops this agent cleanly; its supervisor restarts it. */
  readonly end: () => void;
  readonly log: Log;
}

/** Returns only if there is nothing to do; otherwise the agent exits first. */
export async function beginRolloutStep(
  { node, stateDirectory, releases, end, log }: RolloutOptions,
  args: Uint8Array,
): Promise<void> {
  const wanted = readPushArgs(args);
  if (wanted === undefined) throw new Fault('RN-AGENT-028', 'the request names no release');
  if (wanted.build === buildIdentity.build) return;
  const [executable, ...words] = selfCommand();
  if (words.length > 0 || executable === packagedExecutablePath)
    throw new Fault(
      'RN-AGENT-027',
      words.length > 0 ? 'this agent runs from source' : 'this agent belongs to the Debian package robonet',
    );
  const offers = (await releases.offers(process.arch)).filter(
    ({ offer }) => offer.build === wanted.build && offer.version === wanted.version,
  );
  const [first] = offers;
  if (first === undefined)
    throw new Fault('RN-AGENT-028', `no peer has release ${wanted.version} (${wanted.build}) for ${process.arch}`);
  const inUse = releaseInUse(stateDirectory);
  const candidates = worthFetching(inUse, offers, trustedKeys());
  if (candidates.length === 0) {
    refuseOlder({ ...first.offer, signedAt: signedAt(first.offer.signature) }, inUse);
    throw new Fault(
      'RN-AGENT-028',
      `the peers' copy of release ${wanted.version} (${wanted.build}) is not signed by a trusted key`,
    );
  }
  const note = (text: string): void => {
    log('info', `fetching release ${wanted.version}: ${text}`);
  };
  const source = { read: releases.download.bind(releases), stateDirectory, note, signal: new AbortController().signal };
  const offer = await fetchFirst(candidates, source, (candidate) => candidate.offer);
  leavePushed(stateDirectory, { offer, expected: expectedOf(node.status()) });
  end();
  await new Promise(() => undefined);
}

/** After the restart, waits for the trial's result. */
export async function finishRolloutStep(
  { node, stateDirectory }: Pick<RolloutOptions, 'node' | 'stateDirectory'>,
  args: Uint8Array,
): Promise<void> {
  // Both files are removed once the trial has ended and been reported (trial.ts).
  while ([TRIAL_NAME, RETURNED_NAME].some((name) => existsSync(join(stateDirectory, name))))
    await systemClock.sleep(SECOND / 2);
  if (readPushArgs(args)?.build === buildIdentity.build) return;
  const told = node.recentEvents(50).find(({ code }) => code === 'UPDATE_RETURNED');
  throw new Fault(
    'RN-AGENT-025',
    told?.text ?? 'the release was not installed; run `sudo robonet update` on that machine to see why',
  );
}
