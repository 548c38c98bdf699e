/** The approved keys of the web page in the replicated store. */
import * as z from 'zod';
import { publishedName } from '#agent/features/deploy/ingress/public/publish-spec.ts';
import { DEVICE_ROLES } from './device-roles.ts';

/** Under `approved/page`. While it is off, it only keeps apps from the name, under which browsers hold their keys. */
export const pageRecord = z.object({ name: publishedName, isOn: z.boolean() });
export type PageRecord = z.infer<typeof pageRecord>;

/** Under `approved/devices/PUBLIC_KEY`. */
export const deviceRecord = z.object({ role: z.enum(DEVICE_ROLES), pairedAt: z.number() });
