/** Says in a plan which other apps a definition shares a network with. */
import type { Effect } from '../public/deployment.ts';
import { joinedBy, membersOf, type NamedService, neighboursOf, networkKey } from '../public/networks.ts';

/** Returns a notice for each network on which the app's containers are open to other apps for the first time. */
export function sharedNetworks(
  own: NamedService,
  current: NamedService['spec'] | undefined,
  all: readonly NamedService[],
): readonly Effect[] {
  const { name, spec } = own;
  const spelt = Object.values(spec.containers ?? {}).flatMap(({ networks = [] }) => networks);
  return [...new Set(joinedBy(own))].flatMap((network): Effect[] => {
    const before = membersOf({ name, spec: current ?? {} }, [network]);
    const added = membersOf(own, [network]).filter((container) => !before.includes(container));
    const others = neighboursOf(own, all).filter((other) => joinedBy(other).includes(network));
    if (added.length === 0 || others.length === 0) return [];
    const title = spelt.find((each) => networkKey(each) === network) ?? network;
    const text = `${name} shares the network ${title} with ${others.map((other) => other.name).join(', ')}. Their containers on it reach every port of ${added.join(', ')}.`;
    return [{ kind: 'port', level: 'notice', subject: name, text }];
  });
}
