/** The web page's records in the key-value store. Writing them needs approval. */
import * as z from 'zod';
import { publishedName } from '#agent/features/deploy/ingress/public/publish-spec.ts';
import type { ExpectedWrite } from '#agent/platform/contract/backup.ts';
import { DEVICE_ROLES } from './device-roles.ts';

/**
 * The page's settings, stored under `approved/page`. While the page is off, the record only keeps apps from taking its
 * name, under which browsers store their keys.
 */
export const pageRecord = z.object({ name: publishedName, isOn: z.boolean() });
export type PageRecord = z.infer<typeof pageRecord>;

/** A paired browser's record, stored under `approved/devices/PUBLIC_KEY`. */
export const deviceRecord = z.object({
  role: z.enum(DEVICE_ROLES),
  pairedAt: z.number(),
  /** Whether an admin has granted the browser a manager's full rights. */
  isConfirmed: z.boolean().default(false),
  isRecoveryCode: z.boolean().default(false),
  /** The public key of the operator who paired the browser, in hexadecimal. */
  pairedBy: z.string().optional(),
});
export type DeviceRecord = z.infer<typeof deviceRecord>;

/** Returns the write that `ui.add-device` asks the voters to approve. */
export function deviceWrite(key: string, value: Omit<DeviceRecord, 'pairedAt' | 'pairedBy'>): ExpectedWrite {
  return { key: `ui/approved/devices/${key}`, value, except: ['pairedAt', 'pairedBy'] };
}

/** The key prefix of the apps that are reserved for admins. The app's name follows it. */
export const RESERVED_KEYS = 'approved/reserved/';

/** Converts a mesh's name to the page's default host name, without `.local`. */
export function hostNameOf(mesh: string): string {
  return (
    mesh
      .toLowerCase()
      .replace(/[^a-z\d]+/g, '-')
      .slice(0, 50)
      .replace(/^-|-$/g, '') || 'robonet'
  );
}
