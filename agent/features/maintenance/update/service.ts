/** The update feature inside the running agent. */
import { continueWhenPossible } from '#agent/features/cluster/members/public/rollout/approved.ts';
import { type Platform, type Service, wireHandlers } from '#agent/platform/feature.ts';
import { MINUTE } from '#core/time/time.ts';
import { EXECUTABLE } from './install/executable.ts';
import { ReleaseExchange } from './install/release-exchange.ts';
import { hasPendingUpdate } from './install/pending.ts';
import { settleUpdate } from './install/trial.ts';
import { beginRolloutStep, finishRolloutStep } from './install/rollout-step.ts';
import { checkChannel } from './rollout/checks.ts';
import { consequencesOf } from './rollout/consequences.ts';
import { Installer } from './rollout/installer.ts';
import { notifyOwner } from './rollout/notify.ts';
import { streamRelease } from './rollout/pass-on.ts';
import { releaseRollout } from './rollout/release-rollout.ts';
import { problemsOf, situationOf, statusOf } from './rollout/report.ts';
import { requestCancel, requestChannel, requestRollout } from './rollout/requests.ts';
import { publisher } from './install/trusted-keys.ts';

const DONE = new Uint8Array(0);

export function start(platform: Platform): Service<'update'> {
  const { node, streams, settings, stateDirectory, store, machine, fatal, log } = platform;
  const releases = new ReleaseExchange(node, streams, stateDirectory);
  const executable = machine.use(EXECUTABLE);
  const installer = new Installer(platform, releases);
  const asLeader = {
    leaderOnly: true,
    wakeOn: [(wake: () => void): (() => void) => store.onChange('approved/', wake)],
  };
  continueWhenPossible(platform, releaseRollout);
  platform.loop('looking for a release', { every: MINUTE, startNow: true, ...asLeader }, () => checkChannel(platform));
  const onProgress = (wake: () => void): (() => void) => store.onChange('trusted/', wake);
  platform.loop(
    'sending a notification about an update',
    { every: MINUTE, leaderOnly: true, wakeOn: [onProgress] },
    () => notifyOwner(platform),
  );
  let stopTrial: (() => void) | undefined;
  return {
    provides: installer,
    problems: () => problemsOf(situationOf(platform)),
    inventory: ({ outages }) =>
      outages.flatMap(({ node: target, change }) => consequencesOf(situationOf(platform), target, change)),
    streams: { 'update.download': (range, { signal }) => streamRelease(platform, range, signal) },
    rpc: { 'update.install-here': ({ rollout }) => installer.request(rollout) },
    api: {
      'update.status': () => ({
        defaultUrl: publisher()?.url ?? null,
        ...statusOf(situationOf(platform)),
      }),
      'update.start': (input, context) => requestRollout(platform, input, context),
      'update.cancel': (input, { principal }) => requestCancel(platform, input, principal),
      'update.follow': (input, { principal }) => requestChannel(platform, input, principal),
      'update.download': ({ node: aid, digest, offset }) => releases.download(aid, digest, offset),
      'push-agent': ({ nodes, release }) => node.pushAgent(nodes, release),
      releases: ({ arch }) => releases.offers(arch),
      'release-read': async ({ node: aid, digest, offset }) => ({
        data: Buffer.from(await releases.read(aid, digest, offset)).toString('base64'),
      }),
      'update.finalize': ({ dryRun }) => node.finalizeUpgrade(dryRun),
    },
    wire: {
      ...wireHandlers(['release.offer?', 'release.read?'], (name, body) => releases.answer(name, body)),
      'turn.agent-push': (args) =>
        beginRolloutStep({ node, stateDirectory, releases, executable, log }, args).then(() => DONE),
      'turn.agent-push.after': (args) => finishRolloutStep({ node, stateDirectory }, args).then(() => DONE),
    },
    ready: () => {
      if (!hasPendingUpdate(stateDirectory)) return;
      const broken = installer.watchTrial();
      stopTrial = settleUpdate({ node, stateDirectory, clockRate: settings.clock_rate, broken, onFatal: fatal });
    },
    stop: () => stopTrial?.(),
  };
}
