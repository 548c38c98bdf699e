/** The approved keys of the web page in the replicated store. */
import * as z from 'zod';
import { publishedName } from '#agent/features/deploy/ingress/public/publish-spec.ts';
import type { ExpectedWrite } from '#agent/platform/contract/backup.ts';
import { DEVICE_ROLES } from './device-roles.ts';

/** Under `approved/page`. While it is off, it only keeps apps from the name, under which browsers hold their keys. */
export const pageRecord = z.object({ name: publishedName, isOn: z.boolean() });
export type PageRecord = z.infer<typeof pageRecord>;

/** Under `approved/devices/PUBLIC_KEY`. */
export const deviceRecord = z.object({
  role: z.enum(DEVICE_ROLES),
  pairedAt: z.number(),
  /** An admin has given it today's rights of a manager. Release 0.3 gave fewer. */
  isConfirmed: z.boolean().default(false),
  isRecoveryCode: z.boolean().default(false),
  /** The key of the operator who paired it, in hexadecimal. */
  pairedBy: z.string().optional(),
});
export type DeviceRecord = z.infer<typeof deviceRecord>;

/** What `ui.add-device` asks the voters to store. */
export function deviceWrite(key: string, value: Omit<DeviceRecord, 'pairedAt' | 'pairedBy'>): ExpectedWrite {
  return { key: `ui/approved/devices/${key}`, value, except: ['pairedAt', 'pairedBy'] };
}

/** Followed by an app's name. */
export const RESERVED_KEYS = 'approved/reserved/';

/** The page's default name. */
export function hostNameOf(mesh: string): string {
  return (
    mesh
      .toLowerCase()
      .replace(/[^a-z\d]+/g, '-')
      .slice(0, 50)
      .replace(/^-|-$/g, '') || 'robonet'
  );
}
