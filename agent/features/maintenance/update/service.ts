/** The update feature inside the running agent. */
import { type Platform, type Service, wireHandlers } from '#agent/platform/feature.ts';
import { streamKept } from './kept.ts';
import { ReleaseExchange } from './release-exchange.ts';
import { hasPendingUpdate } from './pending.ts';
import { settleUpdate } from './trial.ts';
import { beginRolloutStep, finishRolloutStep } from './rollout-step.ts';

const DONE = new Uint8Array(0);

export function start({ node, streams, settings, stateDirectory, fatal, log }: Platform): Service<'update'> {
  const releases = new ReleaseExchange(node, streams, stateDirectory);
  const end = (): void => void process.kill(process.pid, 'SIGTERM');
  let stopTrial: (() => void) | undefined;
  return {
    streams: { 'update.download': ({ digest, offset }) => streamKept(stateDirectory, digest, offset) },
    api: {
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
        beginRolloutStep({ node, stateDirectory, releases, end, log }, args).then(() => DONE),
      'turn.agent-push.after': (args) => finishRolloutStep({ node, stateDirectory }, args).then(() => DONE),
    },
    ready: () => {
      if (hasPendingUpdate(stateDirectory))
        stopTrial = settleUpdate({ node, stateDirectory, clockRate: settings.clock_rate, onFatal: fatal });
    },
    stop: () => stopTrial?.(),
  };
}
