/**
 * Reads and writes NetworkManager's keyfiles. A profile that is not roboNet's is overridden with a higher priority
 * instead of edited, since netplan may generate it.
 */
import { randomUUID } from 'node:crypto';
import { refusal } from '../model/errors.ts';
import type { AddressSetting, FixedAddress, WifiSetting } from '../model/settings.ts';
import { type Backend, type Edit, linesOf, partsOf, sectionsOf, type Survey, valueOf, withoutKeys } from './backend.ts';

const FOLDER = '/etc/NetworkManager/system-connections';
const PRIORITY_MAX = 999;

export interface Profile {
  readonly path: string;
  readonly text: string;
  readonly uuid: string;
  readonly priority: number;
  readonly ssid: string | undefined;
}

type Changes = Pick<Edit, 'files' | 'profile'>;

const isOwn = ({ path }: Profile): boolean => path.startsWith(`${FOLDER}/robonet-`);
const removalOf = (profiles: readonly Profile[]): Edit['files'] =>
  Object.fromEntries(profiles.map(({ path }) => [path, null]));

export function networkManager(survey: Survey): Backend {
  const links = (survey.get('nm-devices') ?? '').split('\n').flatMap((line) => {
    const [name = '', type = '', state = '', uuid = ''] = line.split(':');
    const isManaged = ['ethernet', 'wifi'].includes(type) && !/unmanaged|externally/.test(state);
    return isManaged ? { name, isWireless: type === 'wifi', profile: state === 'connected' ? uuid : '' } : [];
  });
  const profiles = profilesOf(survey);
  const activeOn = (link: string): Profile | undefined =>
    profiles.find(({ uuid }) => uuid !== '' && uuid === links.find(({ name }) => name === link)?.profile);
  const radio = links.find(({ isWireless }) => isWireless)?.name ?? '';
  const regulatory = `${survey.get('regulatory-default') ?? ''}\n${survey.get('regulatory') ?? ''}`;
  const wifi = {
    country: /^(?:country )?([A-Z]{2})\b/m.exec(regulatory)?.[1] ?? null,
    connected: activeOn(radio)?.ssid ?? null,
    saved: [...new Set(profiles.flatMap(({ ssid }) => ssid ?? []))],
    inRange: (survey.get('nm-scan') ?? '').split('\n').map((hex) => Buffer.from(hex, 'hex').toString()),
  };
  return {
    manager: 'NetworkManager',
    links,
    wifi: radio === '' ? null : wifi,
    edit(setting) {
      const link = setting.kind === 'address' ? setting.interface : radio;
      const active = activeOn(link);
      const common = { program: 'NetworkManager', link, oldProfile: active?.uuid } as const;
      if (setting.kind === 'address') return { ...common, ...withAddress(profiles, active, setting) };
      if (setting.kind === 'add-wifi') return { ...common, ...withWifi(profiles, setting) };
      return { ...common, ...withoutWifi(profiles, setting.network) };
    },
  };
}

/** Returns the profiles that NetworkManager has loaded, by falling priority. */
export function profilesOf(survey: Survey): readonly Profile[] {
  return partsOf(survey, 'profile')
    .map(([path, text]) => profileOf(path, text, survey.get(`uuid ${path}`)))
    .sort((a, b) => b.priority - a.priority);
}

/** The settings of a profile that netplan has generated, as a keyfile that does not depend on netplan. */
export function standaloneKeyfile({ text, ssid, priority }: Profile): Edit['files'] {
  return newProfile(ssid ?? valueOf(text, 'interface-name') ?? 'wired', text, priority).files;
}

export function profileOf(path: string, text: string, uuid = valueOf(text, 'uuid') ?? ''): Profile {
  const written = valueOf(text, 'ssid');
  const ssid = /^(?:\d+;)+$/.test(written ?? '')
    ? Buffer.from(written?.split(';').slice(0, -1).map(Number) ?? []).toString()
    : written?.replace(/\\([s\\])/g, (_, code: string) => (code === 's' ? ' ' : code)).replaceAll('\\;', ';');
  const priority = Number(valueOf(text, 'autoconnect-priority') ?? 0);
  return { path, text, ssid, priority, uuid };
}

function withAddress(profiles: readonly Profile[], active: Profile | undefined, setting: AddressSetting): Changes {
  const link = setting.interface;
  const base = active?.text ?? linesOf('[connection]', 'type=ethernet');
  const bound = withoutKeys(base, 'interface-name').replace('[connection]', `$&\ninterface-name=${link}`);
  const { files, profile } = newProfile(link, withIpv4(bound, setting.fixed), rankAmong(profiles, 'first'));
  const own = profiles.filter(isOwn);
  const fallbacks = own.filter(({ ssid }) => ssid !== undefined && ssid === active?.ssid);
  return {
    profile,
    files: {
      ...Object.fromEntries(fallbacks.map(({ path, text }) => [path, withIpv4(text, setting.fixed)])),
      ...removalOf(own.filter((each) => each === active)),
      ...files,
    },
  };
}

function withIpv4(text: string, fixed: FixedAddress | null): string {
  const kept = withoutKeys(ipv4Of(text), 'method|address(?:es)?\\d*|gateway|dns|ignore-auto-dns');
  const lines =
    fixed === null
      ? ['method=auto']
      : [
          'method=manual',
          `address1=${fixed.address}`,
          ...(fixed.gateway === null ? [] : [`gateway=${fixed.gateway}`]),
          `dns=${fixed.dns.join(';')}`,
        ];
  return [...sectionsOf(text).filter((section) => !section.startsWith('[ipv4]')), kept + linesOf(...lines)].join('\n');
}

function ipv4Of(text = ''): string {
  return sectionsOf(text).find((section) => section.startsWith('[ipv4]')) ?? linesOf('[ipv4]', 'method=auto');
}

function withWifi(profiles: readonly Profile[], { network, password, security, isFallback }: WifiSetting): Changes {
  const namesakes = profiles.filter(({ ssid }) => ssid === network);
  const keyManagement = security === 'wpa3' ? 'sae' : 'wpa-psk';
  const text = [
    linesOf('[connection]', 'type=wifi'),
    // `hidden` probes for the name, and `powersave=2` turns power saving off.
    linesOf('[wifi]', `ssid=${Buffer.from(network).join(';')};`, 'hidden=true', 'powersave=2'),
    password === undefined ? '' : linesOf('[wifi-security]', `key-mgmt=${keyManagement}`, `psk=${escaped(password)}`),
    ipv4Of(namesakes[0]?.text),
  ].join('\n');
  const { files, profile } = newProfile(network, text, rankAmong(profiles, isFallback ? 'last' : 'first'));
  return isFallback ? { files } : { profile, files: { ...removalOf(namesakes.filter(isOwn)), ...files } };
}

function withoutWifi(profiles: readonly Profile[], network: string): Changes {
  const namesakes = profiles.filter(({ ssid }) => ssid === network);
  if (namesakes.some(({ path }) => !path.startsWith(FOLDER)))
    throw refusal(`"${network}" comes from the system's own settings, such as netplan's, which roboNet does not edit`);
  return { files: removalOf(namesakes) };
}

function rankAmong(profiles: readonly Profile[], place: 'first' | 'last'): number {
  const priorities = profiles.map(({ priority }) => priority).filter((each) => each > -PRIORITY_MAX);
  return place === 'first' ? Math.min(PRIORITY_MAX, Math.max(0, ...priorities) + 1) : Math.min(0, ...priorities) - 1;
}

/**
 * Returns the keyfile of a new profile. It gets a new UUID, which shows whether NetworkManager has activated exactly
 * these settings.
 */
function newProfile(title: string, text: string, priority: number): Changes {
  const uuid = randomUUID();
  const identity = [`id=robonet ${escaped(title)}`, `uuid=${uuid}`, `autoconnect-priority=${priority}`];
  const sections = sectionsOf(text)
    .filter((section) => !section.startsWith('[.nmmeta]'))
    .map((section) =>
      section.startsWith('[connection]')
        ? withoutKeys(section, 'id|uuid|autoconnect|autoconnect-priority|timestamp') + linesOf(...identity)
        : section,
    );
  return { profile: uuid, files: { [`${FOLDER}/robonet-${uuid}.nmconnection`]: sections.join('\n') } };
}

function escaped(text: string): string {
  return text.replaceAll('\\', '\\\\').replaceAll(' ', '\\s');
}
