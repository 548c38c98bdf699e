/** The update feature inside the running agent. */
import { type Platform, type Service, wireHandlers } from '#agent/platform/feature.ts';
import { streamKept } from './kept.ts';
import { Passing } from './passing.ts';
import { hasPendingUpdate } from './pending.ts';
import { settleUpdate } from './trial.ts';
import { beginTurn, endTurn } from './turn.ts';

const DONE = new Uint8Array(0);

export function start({ node, streams, settings, stateDirectory, fatal, log }: Platform): Service<'update'> {
  const passing = new Passing(node, streams, stateDirectory);
  const end = (): void => void process.kill(process.pid, 'SIGTERM');
  let stopTrial: (() => void) | undefined;
  return {
    streams: { 'update.download': ({ digest, offset }) => streamKept(stateDirectory, digest, offset) },
    api: {
      'update.download': ({ node: aid, digest, offset }) => passing.download(aid, digest, offset),
      'push-agent': ({ nodes, release }) => node.pushAgent(nodes, release),
      releases: ({ arch }) => passing.offers(arch),
      'release-read': async ({ node: aid, digest, offset }) => ({ data: Buffer.from(await passing.read(aid, digest, offset)).toString('base64') }),
    },
    wire: {
      ...wireHandlers(['release.offer?', 'release.read?'], (name, body) => passing.answer(name, body)),
      'turn.agent-push': (args) => beginTurn({ node, stateDirectory, passing, end, log }, args).then(() => DONE),
      'turn.agent-push.after': (args) => endTurn({ node, stateDirectory }, args).then(() => DONE),
    },
    ready: () => {
      if (hasPendingUpdate(stateDirectory)) stopTrial = settleUpdate({ node, stateDirectory, clockRate: settings.clock_rate, onFatal: fatal });
    },
    stop: () => stopTrial?.(),
  };
}
