/** The files of systemd-networkd and wpa_supplicant. Pure. */
import { BOTH_SAE_METHODS, CHANGED_MARK, NETWORK_BLOCK, wpaNetworkBlocks } from '#provisioner/seed/wifi.ts';
import type { AddressSetting, Setting } from '../model/settings.ts';
import { type Backend, linesOf, partsOf, sectionsOf, type Survey, valueOf, withoutKeys } from './backend.ts';

const IPV4_LINE = /^[ \t]*(?:Address|Gateway|DNS)[ \t]*=[ \t]*\d+\.\d.*\n/gm;
/** The metrics of the default routes, the same as the system images use for DHCP. */
const METRICS = { wired: 100, wireless: 600 };

export function networkd(survey: Survey): Backend {
  const links = partsOf(survey, 'network').map(([name]) => ({ name, isWireless: survey.has(`radio ${name}`) }));
  const [radio = '', config = ''] = partsOf(survey, 'wpa')[0] ?? [];
  const status = survey.get(`wpa-status ${radio}`) ?? '';
  const connected = valueOf(status, 'wpa_state') === 'COMPLETED' ? unescaped(/^ssid=(.*)/m.exec(status)?.[1]) : null;
  const scan = survey.get(`wpa-scan ${radio}`) ?? '';
  const wifi = {
    country: valueOf(config, 'country') ?? null,
    connected,
    saved: [...new Set(blocksOf(config).map(nameOf))],
    inRange: [connected ?? '', ...scan.split('\n').map((line) => unescaped(line.split('\t')[4]))],
  };
  return {
    manager: 'systemd-networkd',
    links,
    wifi: radio === '' ? null : wifi,
    edit(setting) {
      if (setting.kind !== 'address') {
        const files = { [`/etc/wpa_supplicant/wpa_supplicant-${radio}.conf`]: wpaConfig(config, setting) };
        return { program: 'wpa_supplicant', link: radio, files };
      }
      const link = setting.interface;
      const text = networkFile(survey.get(`network ${link}`) ?? '', setting, link === radio ? connected : null);
      return { program: 'networkd', link, files: { [`/etc/systemd/network/05-robonet-${link}.network`]: text } };
    },
  };
}

/**
 * Returns the `.network` file for an address setting. networkd applies only the first file that matches, so the new
 * file repeats the other settings of the present file.
 */
function networkFile(present: string, { interface: link, fixed }: AddressSetting, wifi: string | null): string {
  const isReplaced = (section: string): boolean => {
    const isDefaultRoute = section.startsWith('[Route]') && (valueOf(section, 'Destination') ?? '0.').startsWith('0.');
    const isIpv4 = section.search(IPV4_LINE) >= 0;
    return section.startsWith('[Match]') || (isIpv4 && (isDefaultRoute || section.startsWith('[Address]')));
  };
  const kept = sectionsOf(present)
    .filter((section) => !isReplaced(section))
    .map((section) => (section.startsWith('[Network]') ? withoutKeys(section, 'DHCP').replace(IPV4_LINE, '') : section))
    .filter((section) => section.trim() !== '[Network]');
  // On another Wi-Fi network, the system's own file applies. `?` stands for what a pattern cannot hold.
  const ssid = wifi === null ? [] : [`SSID="${wifi.replace(/["'\\*[\p{Cc}]|^!/gu, '?')}"`];
  const hasDhcp6 = /^(?:yes|true|ipv6)/.test(valueOf(present, 'DHCP') ?? '');
  const addresses =
    fixed === null
      ? [`DHCP=${hasDhcp6 ? 'yes' : 'ipv4'}`]
      : [`DHCP=${hasDhcp6 ? 'ipv6' : 'no'}`, `Address=${fixed.address}`, ...fixed.dns.map((server) => `DNS=${server}`)];
  const metric = wifi === null ? METRICS.wired : METRICS.wireless;
  return [
    linesOf('# Written by `robonet node network address`.', '[Match]', `Name=${link}`, ...ssid),
    ...kept,
    linesOf('[Network]', ...addresses),
    ...(fixed?.gateway ? [linesOf('[Route]', `Gateway=${fixed.gateway}`, `Metric=${metric}`)] : []),
  ].join('\n');
}

/**
 * Returns wpa_supplicant's configuration with a network added or removed. Keeps the other networks and settings, such
 * as those of the seed file.
 */
function wpaConfig(present: string, setting: Exclude<Setting, AddressSetting>): string {
  let header = present.replace(NETWORK_BLOCK, '').replace(/[^\n]$/, '$&\n');
  let blocks = blocksOf(present).filter((block) => nameOf(block) !== setting.network);
  if (setting.kind === 'add-wifi') {
    const added = wpaNetworkBlocks(setting);
    blocks = setting.isFallback ? [...blocksOf(present), ...added] : [...added, ...blocks];
    header = withoutKeys(header, 'country') + linesOf(`country=${setting.country}`);
  }
  if (valueOf(header, 'ctrl_interface') === undefined) header += linesOf('ctrl_interface=/run/wpa_supplicant');
  if (valueOf(header, 'sae_pwe') === undefined) header += linesOf(BOTH_SAE_METHODS);
  const distinct = [...new Set(blocks.map((block) => withoutKeys(block, 'priority')))];
  const ranked = distinct.map((block, index) => block.replace(/\}\n?$/, `  priority=${distinct.length - index}\n}\n`));
  return CHANGED_MARK + header.replace(CHANGED_MARK, '') + ranked.join('');
}

/** Returns the network blocks of wpa_supplicant's configuration, by falling priority. */
function blocksOf(config: string): readonly string[] {
  const priorityOf = (block: string): number => Number(valueOf(block, 'priority') ?? 0);
  return [...(config.match(NETWORK_BLOCK) ?? [])].sort((a, b) => priorityOf(b) - priorityOf(a));
}

function nameOf(block: string): string {
  const value = valueOf(block, 'ssid') ?? '';
  return /^"(.*)"/.exec(value)?.[1] ?? Buffer.from(value, 'hex').toString();
}

/** Decodes an SSID from wpa_cli, which escapes quotes, backslashes and the bytes outside ASCII. */
function unescaped(text = ''): string {
  const bytes = text.replace(/\\(x[\da-f]{2}|["\\])/g, (_, code: string) =>
    code.length === 1 ? code : String.fromCharCode(Number(`0${code}`)),
  );
  return Buffer.from(bytes, 'latin1').toString();
}
