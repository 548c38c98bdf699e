/** The Wi-Fi settings of a seed, and their form for wpa_supplicant. */
import { pbkdf2Sync } from 'node:crypto';
import * as z from 'zod';

const RAW_KEY = /^[0-9a-f]{64}$/i;

export const wifiSchema = z
  .strictObject({
    country: z
      .string()
      .regex(/^[A-Za-z]{2}$/)
      // The regulatory database knows the United Kingdom only as GB.
      .overwrite((code) => code.toUpperCase().replace('UK', 'GB'))
      .describe('a two-letter country code such as DE, GB or US'),
    network: z
      .string()
      .refine((name) => isText(name, 1, 32))
      .meta({ description: 'the Wi-Fi name: 1 to 32 bytes, no control characters', verbatim: true, aliases: ['ssid'] }),
    password: z
      .string()
      .refine((password) => RAW_KEY.test(password) || isText(password, 1, 128))
      .optional()
      .meta({
        description: '8 to 63 characters or a key of 64 hexadecimal digits, no control characters',
        verbatim: true,
        aliases: ['psk', 'passphrase'],
      }),
    security: z.enum(['auto', 'wpa3']).optional().describe('auto, or wpa3 for a network that offers nothing else'),
  })
  .refine(
    ({ password, security }) =>
      password === undefined
        ? security !== 'wpa3'
        : security === 'wpa3' || RAW_KEY.test(password) || isText(password, 8, 63),
    {
      path: ['password'],
      message:
        'this is not allowed; expected 8 to 63 bytes (an accented letter takes two) or 64 hexadecimal digits; other lengths need `security: wpa3`',
    },
  );

export type SeedWifi = z.infer<typeof wifiSchema>;

/** The comment line with which `robonet node network` marks a wpa_supplicant file that it has changed. */
export const CHANGED_MARK = '# Changed by `robonet node network`.\n';
export const NETWORK_BLOCK = /^[ \t]*network=\{\n[^]*?^[ \t]*\}\n?/gm;

/**
 * The wpa_supplicant setting that enables both SAE methods. The default skips a WPA3 network that accepts only
 * hash-to-element.
 */
export const BOTH_SAE_METHODS = 'sae_pwe=2';

export function wpaSupplicantConfig(wifi: SeedWifi): string {
  const header = `ctrl_interface=/run/wpa_supplicant\ncountry=${wifi.country}\n${BOTH_SAE_METHODS}\n`;
  return header + wpaNetworkBlocks(wifi).join('');
}

/**
 * Returns the configuration made from the seed file, plus the networks that an admin has set in `present`, so that
 * applying the seed file again does not drop them.
 */
export function withAdminsNetworks(seeded: string, present: string): string {
  if (!present.startsWith(CHANGED_MARK)) return seeded;
  const kept = present.match(NETWORK_BLOCK)?.filter((block) => !seeded.includes(block)) ?? [];
  return CHANGED_MARK + seeded + kept.join('');
}

/**
 * Returns the wpa_supplicant `network` blocks for a Wi-Fi network. Names and secrets are in hexadecimal, because the
 * format cannot escape quotes and `#`. WPA3 has its own block with a lower priority: Raspberry Pi radios can fail at
 * SAE on routers that offer both, and would never fall back to WPA2.
 */
export function wpaNetworkBlocks({ network, password, security }: SeedWifi): readonly string[] {
  const blocks: string[][] = [];
  if (password === undefined) blocks.push(['key_mgmt=NONE']);
  else {
    if (security !== 'wpa3')
      blocks.push([
        `psk=${preSharedKey(network, password)}`,
        'key_mgmt=WPA-PSK WPA-PSK-SHA256',
        'ieee80211w=1',
        'priority=1',
      ]);
    if (security === 'wpa3' || !RAW_KEY.test(password))
      blocks.push([`sae_password=${hexOf(password)}`, 'key_mgmt=SAE', 'ieee80211w=2']);
  }
  return blocks.map((lines) => `network={\n  ${[`ssid=${hexOf(network)}`, 'scan_ssid=1', ...lines].join('\n  ')}\n}\n`);
}

/** The WPA2 key of a passphrase, as IEEE 802.11 derives it. */
function preSharedKey(network: string, password: string): string {
  return RAW_KEY.test(password) ? password : pbkdf2Sync(password, network, 4096, 32, 'sha1').toString('hex');
}

function isText(text: string, bytesMin: number, bytesMax: number): boolean {
  return !/\p{Cc}/u.test(text) && Buffer.byteLength(text) >= bytesMin && Buffer.byteLength(text) <= bytesMax;
}

function hexOf(text: string): string {
  return Buffer.from(text).toString('hex');
}
