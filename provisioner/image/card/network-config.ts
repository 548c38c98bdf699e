/** Repairs and checks the Wi-Fi settings in a card's network-config, which cloud-init reads and passes on to netplan. */
import { isUtf8 } from 'node:buffer';
import { isAlias, isMap } from 'yaml';
import { wifiSchema } from '#provisioner/seed/wifi.ts';
import type { CloudConfig, ConfigPath } from './cloud-config.ts';

const MERGE_KEY = '<<';
const ACCESS_POINT_KEYS = ['auth', 'band', 'bssid', 'channel', 'hidden', 'mode', 'networkmanager', 'password'];
const CURLY_QUOTED = /^[“”„‘’‚]/;
const INDENT_ADVICE =
  "indent each network's name further than `access-points:`, and its `password:` further than the name. An open network is `NAME: {}`";

/** The path under which the settings stand. cloud-init accepts them with and without `network:` above them. */
export function networkRoot(config: CloudConfig): ConfigPath {
  return config.get(['version']) === undefined ? ['network'] : [];
}

/** Rewrites the settings that the board would misread, and that have only one possible meaning. */
export function repairNetwork(config: CloudConfig): void {
  const root = networkRoot(config);
  const version = [...root, 'version'];
  const lacksVersion = config.get(version) === undefined && config.get([...root, 'wifis']) !== undefined;
  const hasQuotedVersion = /^["']2["']$/.test(config.source(version));
  if (lacksVersion || hasQuotedVersion) config.set(version, 2);
  for (const device of wifiDevices(config)) {
    config.keepAsText([...device, 'regulatory-domain']);
    for (const accessPoint of children(config, [...device, 'access-points'])) {
      repairPassword(config, accessPoint);
      repairName(config, accessPoint);
    }
  }
}

function repairPassword(config: CloudConfig, accessPoint: ConfigPath): void {
  const password = [...accessPoint, 'password'];
  config.keepAsText(password);
  config.keepAsText([...accessPoint, 'auth', 'password']);
  const keys = config.keys(accessPoint);
  // Imager 2.0.2 writes an empty password for an open network, with which netplan asks for WPA.
  const isOpen = keys.includes('password') && !keys.includes('auth') && (config.get(password) ?? '') === '';
  if (!isOpen) return;
  config.remove(password);
  config.set([...accessPoint, 'auth'], { 'key-management': 'none' });
}

/** Imager writes each byte of a name outside ASCII as `\xHH`, which YAML reads as a character of its own. */
function repairName(config: CloudConfig, accessPoint: ConfigPath): void {
  const name = String(accessPoint.at(-1));
  const bytes = Buffer.from(name, 'latin1');
  const hasEscapedBytes = /^".*\\x[89a-f]/i.test(config.keySource(accessPoint));
  const isGarbled = hasEscapedBytes && bytes.toString('latin1') === name && isUtf8(bytes);
  if (!isGarbled) config.keepKeyAsText(accessPoint);
  else if (!config.keys(accessPoint.slice(0, -1)).includes(bytes.toString()))
    config.rename(accessPoint, bytes.toString());
}

/** Throws if netplan would reject the file, and returns warnings about Wi-Fi settings that may not work. */
export function checkNetwork(config: CloudConfig): readonly string[] {
  const isMisplaced = config.get(['wifis']) !== undefined && networkRoot(config).length > 0;
  const advice = 'the board may ignore `wifis:` here; indent it under `network:`, level with `version: 2`';
  return [
    ...(isMisplaced ? [config.located(['wifis'], advice)] : []),
    ...wifiDevices(config).flatMap((device) => checkDevice(config, device)),
  ];
}

function checkDevice(config: CloudConfig, device: ConfigPath): readonly string[] {
  const keys = config.keys(device);
  const accessPoints = [...device, 'access-points'];
  const country = [...device, 'regulatory-domain'];
  const warnings: string[] = [];
  if (keys.includes('password')) throw config.refusal([...device, 'password'], INDENT_ADVICE);
  if (keys.includes('access-points')) requireMap(config, accessPoints);
  else if (!keys.includes(MERGE_KEY))
    warnings.push(config.located(device, 'this Wi-Fi device names no network; indent `access-points:` under it'));
  const code = config.get(country) ?? '';
  if (keys.includes('regulatory-domain') && typeof code === 'string' && !/^([A-Z]{2}|00)$/i.test(code))
    warnings.push(config.located(country, 'Wi-Fi may stay off; write a two-letter country code such as "GB"'));
  return [...warnings, ...children(config, accessPoints).flatMap((path) => checkAccessPoint(config, path))];
}

function checkAccessPoint(config: CloudConfig, accessPoint: ConfigPath): readonly string[] {
  requireMap(config, accessPoint);
  const password = [...accessPoint, 'password'];
  const warnings = children(config, accessPoint)
    .filter((path) => !ACCESS_POINT_KEYS.includes(String(path.at(-1))))
    .map((path) => config.located(path, 'netplan may not know this key; check its spelling and indentation'));
  const curlyAdvice = 'curly quotes count as part of the name or password; if they are not, use straight ones (")';
  if (CURLY_QUOTED.test(config.keySource(accessPoint))) warnings.push(config.located(accessPoint, curlyAdvice));
  for (const path of [password, [...accessPoint, 'auth', 'password']])
    if (CURLY_QUOTED.test(config.source(path))) warnings.push(config.located(path, curlyAdvice));
  const text = config.get(password);
  if (typeof text === 'string' && !wifiSchema.safeParse({ country: 'GB', network: 'any', password: text }).success)
    warnings.push(config.located(password, 'check this password; WPA2 needs 8 to 63 bytes or 64 hexadecimal digits'));
  return warnings;
}

function requireMap(config: CloudConfig, path: ConfigPath): void {
  const value = config.get(path);
  if (!isMap(value) && !isAlias(value)) throw config.refusal(path, INDENT_ADVICE);
}

function wifiDevices(config: CloudConfig): readonly ConfigPath[] {
  return children(config, [...networkRoot(config), 'wifis']).filter((path) => path.at(-1) !== 'renderer');
}

function children(config: CloudConfig, path: ConfigPath): readonly ConfigPath[] {
  return config
    .keys(path)
    .filter((key) => key !== MERGE_KEY)
    .map((key) => [...path, key]);
}
