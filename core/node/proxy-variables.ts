/** Reads the proxy variables as curl does. Pure. */
import { BlockList, isIP } from 'node:net';

/**
 * Returns the URL of the proxy to use for a host, or undefined for a direct connection. An IPv6 `host` has no brackets.
 */
export function proxyFor(
  host: string,
  isTls: boolean,
  variables: Readonly<Record<string, string | undefined>>,
): string | undefined {
  // curl ignores HTTP_PROXY in capitals.
  const name = [...(isTls ? ['https_proxy', 'HTTPS_PROXY'] : ['http_proxy']), 'all_proxy', 'ALL_PROXY'].find(
    (each) => variables[each],
  );
  const exceptions = (variables['no_proxy'] || variables['NO_PROXY'] || '').split(/[\s,]+/);
  if (name === undefined || exceptions.some((entry) => covers(entry, host))) return undefined;
  const typed = variables[name] ?? '';
  const proxy = URL.parse(typed.includes('://') ? typed : `http://${typed}`);
  // The error does not quote the value, which may hold a password.
  if (proxy === null || !/^https?:$/.test(proxy.protocol))
    throw new Error(`${name} must name an http:// or https:// proxy`);
  return proxy.href;
}

function covers(entry: string, host: string): boolean {
  if (entry === '*') return true;
  const version = isIP(host);
  if (version === 0) {
    const bare = (text: string): string => `.${text.toLowerCase().replaceAll(/^\*?\.|\.$/g, '')}`;
    return entry !== '' && bare(host).endsWith(bare(entry));
  }
  const [family, bitsMax] = version === 4 ? (['ipv4', 32] as const) : (['ipv6', 128] as const);
  const [address = '', bits = String(bitsMax)] = entry.split('/');
  if (isIP(address) !== version || !/^\d+$/.test(bits) || Number(bits) > bitsMax) return false;
  const network = new BlockList();
  network.addSubnet(address, Number(bits), family);
  return network.check(host, family);
}
