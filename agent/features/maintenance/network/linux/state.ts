/** Reads the output of shell/survey.sh. Pure. */
import type { Link, NetworkState } from '../model/schemas.ts';
import type { Backend, Survey } from './backend.ts';
import { networkManager } from './network-manager.ts';
import { networkd } from './networkd.ts';

const IN_RANGE_MAX = 200;

/** An interface and its addresses, as `ip -json` prints them. */
interface IpLink {
  readonly ifname: string;
  readonly address?: string;
  readonly addr_info: readonly { family: string; local: string; prefixlen: number; scope: string; dynamic?: true }[];
}
interface IpRoute {
  readonly dev: string;
  readonly gateway?: string;
}

export function parseSurvey(output: string): Survey {
  const parts = output.split('\n').map((line) => line.split('\t'));
  return new Map(parts.map(([name = '', text = '']) => [name, Buffer.from(text, 'base64').toString()]));
}

export function backendOf(survey: Survey): Backend | undefined {
  return [networkManager(survey), networkd(survey)].find(({ links }) => links.length > 0);
}

export function stateOf(survey: Survey): NetworkState {
  const { manager = null, links = [], wifi = null } = backendOf(survey) ?? {};
  const known = JSON.parse(survey.get('addresses') || '[]') as readonly IpLink[];
  // The kernel lists the routes by metric.
  const routes = (JSON.parse(survey.get('routes') || '[]') as readonly IpRoute[]).filter(({ gateway }) => gateway);
  const interfaces = links.map(({ name, isWireless }): Link => {
    const { address: mac = '', addr_info: all = [] } = known.find(({ ifname }) => ifname === name) ?? {};
    // An app's floating address has the prefix length 32.
    const own = all.filter(({ family, scope, prefixlen }) => family === 'inet' && scope === 'global' && prefixlen < 32);
    return {
      name,
      mac,
      isWireless,
      addresses: own.map(({ local, prefixlen }) => `${local}/${prefixlen}`),
      isFixed: own.some(({ dynamic }) => dynamic !== true),
      gateway: routes.find(({ dev }) => dev === name)?.gateway ?? null,
    };
  });
  const rankOf = ({ name, addresses }: Link): number => (name === routes[0]?.dev ? 0 : addresses.length > 0 ? 1 : 2);
  const servers = survey.get('resolv')?.match(/(?<=^nameserver\s+)\d+(?:\.\d+){3}/gm) ?? [];
  const inRange = [...new Set(wifi?.inRange)].filter((name) => /^\P{Cc}+$/u.test(name)).slice(0, IN_RANGE_MAX);
  return {
    manager,
    interfaces: interfaces.sort((a, b) => rankOf(a) - rankOf(b)),
    dns: [...new Set(servers)].filter((server) => server !== '127.0.0.53'),
    wifi: wifi && { ...wifi, inRange },
  };
}
