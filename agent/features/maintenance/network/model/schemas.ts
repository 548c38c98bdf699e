import * as z from 'zod';
import { wifiSchema } from '#provisioner/seed/wifi.ts';
import { NETWORK_LIMITS } from './limits.ts';

const interfaceName = z.string().regex(/^\w[\w.-]{0,14}$/, 'expected the name of an interface, such as eth0');
const ipv4 = z.ipv4('expected an IPv4 address, such as 192.168.1.1');
const wifiName = z.string().refine((name) => wifiSchema.shape.network.safeParse(name).success, {
  error: 'a Wi-Fi name has 1 to 32 bytes, and no control characters',
});

export const change = z.discriminatedUnion('kind', [
  z.strictObject({
    kind: z.literal('address'),
    address: z
      .union([z.enum(['dhcp', 'current']), z.ipv4(), z.cidrv4()], 'expected dhcp, current or an IPv4 address')
      .describe('`current` makes the present address fixed. The prefix length defaults to the present one'),
    interface: interfaceName.optional().describe('default: that of the default route'),
    gateway: ipv4.optional().describe('default: the present one'),
    dns: z
      .array(ipv4)
      .min(1)
      .max(NETWORK_LIMITS.nameServersMax)
      .readonly()
      .optional()
      .describe('default: the present ones'),
  }),
  z.strictObject({
    kind: z.literal('add-wifi'),
    name: wifiName,
    security: z.enum(['auto', 'wpa3', 'open']).default('auto'),
    country: z
      .string()
      .regex(/^[A-Za-z]{2}$/, 'expected a two-letter country code, such as DE')
      .optional()
      .describe('needed if the node has none yet'),
    isFallback: z.boolean().default(false).describe('store it untested, after the others, also those of this name'),
  }),
  z.strictObject({ kind: z.literal('remove-wifi'), name: wifiName }),
]);
export type Change = z.infer<typeof change>;

const link = z.object({
  name: z.string(),
  mac: z.string(),
  isWireless: z.boolean(),
  addresses: z.array(z.string()).describe('IPv4, with the prefix length'),
  isFixed: z.boolean(),
  gateway: z.string().nullable(),
});
export type Link = z.infer<typeof link>;

export const networkState = z.object({
  manager: z.enum(['systemd-networkd', 'NetworkManager']).nullable(),
  interfaces: z.array(link).describe('those of the manager, beginning with that of the default route'),
  dns: z.array(z.string()),
  wifi: z
    .object({
      country: z.string().nullable(),
      connected: z.string().nullable(),
      saved: z.array(z.string()).describe('the preferred network first'),
      inRange: z.array(z.string()),
    })
    .nullable()
    .describe('null if the node has no Wi-Fi that roboNet can set'),
});
export type NetworkState = z.infer<typeof networkState>;

export const nodeNetwork = z.object({
  node: z.string(),
  aid: z.string(),
  isRemote: z.boolean(),
  network: networkState.nullable(),
  error: z.string().nullable().describe('why `network` is null'),
});
export type NodeNetwork = z.infer<typeof nodeNetwork>;

export const trial = z.object({
  id: z.string().regex(/^[\w-]{1,80}$/),
  /** The state of the trial of new settings. `interrupted` means that a boot has reverted them. */
  state: z.enum(['open', 'kept', 'reverted', 'interrupted']),
  /** The outcome, or the reason for the revert. */
  text: z.string(),
});
export type Trial = z.infer<typeof trial>;

export const outcomes = z.array(z.object({ node: z.string(), text: z.string() }));
export type Outcomes = z.infer<typeof outcomes>;
