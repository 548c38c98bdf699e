/** Reads the output of `survey_outage` in shell/survey.sh. Pure. */
import { type Backend, partsOf, type Survey, valueOf } from '../linux/backend.ts';
import { type Profile, profilesOf } from '../linux/network-manager.ts';
import { backendOf, stateOf } from '../linux/state.ts';
import type { Link } from '../model/schemas.ts';
import type { Inspection, LinkStatus, Manager } from './policy.ts';

/** An interface and its addresses, as `ip -json` prints them. */
interface IpLink {
  readonly ifname: string;
  readonly flags?: readonly string[];
  readonly master?: string;
  readonly addr_info?: readonly { readonly scope: string }[];
}
interface IpNeighbour {
  readonly dst: string;
  readonly dev: string;
}
interface IpRoute {
  readonly dev: string;
  readonly gateway?: string;
}

const listOf = <Item>(survey: Survey, part: string): readonly Item[] =>
  JSON.parse(survey.get(part) || '[]') as readonly Item[];

/** The manager that should run, and whether it does. */
export function managerOf(survey: Survey): Pick<Inspection, 'manager' | 'isRunning'> {
  const backend = backendOf(survey);
  if (backend !== undefined) return { manager: backend.manager, isRunning: true };
  const [manager = null, activity = ''] = (partsOf(survey, 'enabled')[0] ?? []) as [Manager?, string?];
  const responds = manager !== 'NetworkManager' || (survey.get('nm-devices') ?? '') !== '';
  return { manager, isRunning: activity.trim() === 'active' && responds };
}

export function inspectionOf(survey: Survey): Inspection {
  const { interfaces, wifi } = stateOf(survey);
  const neighbours = listOf<IpNeighbour>(survey, 'neighbours');
  const answers = ({ dev, gateway }: IpRoute): boolean =>
    neighbours.some((neighbour) => neighbour.dev === dev && neighbour.dst === gateway);
  return {
    ...managerOf(survey),
    isOnline: listOf<IpRoute>(survey, 'routes').some(answers),
    links: interfaces.map((link) => statusOf(link, survey, wifi, neighbours)),
  };
}

function statusOf(link: Link, survey: Survey, wifi: Backend['wifi'], neighbours: readonly IpNeighbour[]): LinkStatus {
  const { name, isWireless, addresses, gateway } = link;
  const known = listOf<IpLink>(survey, 'addresses').find(({ ifname }) => ifname === name);
  const flags = known?.flags ?? [];
  // A link-local IPv6 address reaches neighbours even if the interface is not configured.
  const isConfigured = known?.addr_info?.some(({ scope }) => scope === 'global') === true;
  const { saved = [], inRange = [] } = wifi ?? {};
  const fits = ({ ssid, text }: Profile): boolean =>
    isWireless ? ssid !== undefined && inRange.includes(ssid) : valueOf(text, 'type') === 'ethernet';
  const profiles = profilesOf(survey).filter((profile) => connectsByItself(profile, name) && fits(profile));
  return {
    name,
    isWireless,
    canConnect: isWireless ? saved.length > 0 : !flags.includes('NO-CARRIER'),
    hasAddress: flags.includes('UP') && addresses.length > 0,
    hasGateway: gateway !== null,
    hasNeighbour: known?.master !== undefined || (isConfigured && neighbours.some(({ dev }) => dev === name)),
    isInRange: !isWireless || saved.some((network) => inRange.includes(network)),
    profiles: profiles.map(({ uuid }) => uuid),
  };
}

/**
 * Whether NetworkManager would connect the interface with this profile by itself. False for hotspots, the profiles of
 * other interfaces, and profiles that the owner activates by hand.
 */
function connectsByItself({ text }: Profile, link: string): boolean {
  const isClient = (valueOf(text, 'mode') ?? 'infrastructure') === 'infrastructure';
  return isClient && valueOf(text, 'autoconnect') !== 'false' && (valueOf(text, 'interface-name') ?? link) === link;
}
