import { askMembers } from '#agent/platform/calls/ask-members.ts';
import type { Platform, Service } from '#agent/platform/feature.ts';
import { isRemote } from '#agent/platform/peers/remote.ts';
import { MINUTE } from '#core/time/time.ts';
import { refusal } from './model/errors.ts';
import { networkChange, PASSWORD_LABEL, touchOfChange } from './kind.ts';
import { checkOnNodes, planChange } from './plan.ts';
import { NETWORK } from './port.ts';
import { rescueIfMoved } from './rescue.ts';
import type { NetworkState } from './model/schemas.ts';
import { Trials } from './trials.ts';

export function start(platform: Platform): Service<'network'> {
  const { members, rpc, machine } = platform;
  const trials = new Trials(platform);
  rescueIfMoved(platform, trials);
  /** The description in progress, which concurrent callers share so that only one root script runs. */
  let describing: Promise<NetworkState> | undefined;
  return {
    touches: {
      'network.change': ({ nodes, change }) =>
        (nodes === 'all' ? members.list() : nodes.map((node) => members.find(node))).map(({ name }) =>
          touchOfChange(name, change),
        ),
      'network.try': ({ change }) => [touchOfChange(members.self().name, change)],
    },
    api: {
      'network.list': async ({ nodes }, { signal }) => {
        const named = new Set(nodes.map((reference) => members.find(reference).aid));
        const chosen = members.list().filter(({ aid }) => named.size === 0 || named.has(aid));
        const answers = await askMembers(chosen, (aid) => rpc.call(aid, 'network.describe', {}, { signal }));
        return answers.map(({ value, ...rest }) => ({
          ...rest,
          isRemote: isRemote(members.get(rest.aid)),
          network: value,
        }));
      },
      'network.check': ({ node, change }, { signal }) =>
        rpc.call(members.find(node).aid, 'network.check-here', { change }, { signal, timeoutMs: MINUTE }),
      'network.change': async ({ dryRun, ...request }, { principal }) => {
        const { api } = platform.as(principal);
        const { input, unreached: _unreached, ...plan } = await planChange(api, request);
        if (dryRun) {
          await checkOnNodes(api, input);
          return { ...plan, operation: null };
        }
        const operations = await platform.use('operations');
        const { id } = await operations.start({ kind: networkChange.name, input }, principal);
        return { ...plan, operation: id };
      },
    },
    rpc: {
      'network.describe': () => {
        describing ??= machine
          .use(NETWORK)
          .describe()
          .finally(() => {
            describing = undefined;
          });
        return describing;
      },
      'network.check-here': async ({ change }, { from }) => {
        // A remote device must not learn which addresses of this site are in use. The change itself checks again.
        if (from === members.self().aid || !isRemote(members.get(from))) await trials.check(change);
        return null;
      },
      'network.last-trial': () => trials.last(),
      'network.try': async ({ node, id, change, password: sealed }) => {
        if (node !== members.self().aid) throw refusal('the change is meant for another node');
        const password =
          sealed && (await platform.use('secrets')).open(PASSWORD_LABEL, { ...sealed, readers: [...sealed.readers] });
        if (password !== undefined) platform.redactor.add(password);
        await trials.start(id, change, password);
        platform.health.clear('rescue');
        return null;
      },
    },
  };
}
