/** What the owner can allow a command beyond the default sandbox. */
import * as z from 'zod';
import { SANDBOX_LIMITS as LIMITS } from './limits.ts';

/** Matches an absolute path without the characters that have a special meaning in systemd's properties. */
const PLAIN_PATH = /^(?:\/(?!\.{1,2}(?:\/|$))[^/\\:"'%\p{Cc}]+)+$/u;
const PATH_ERROR = 'expected an absolute path such as /srv/clips, without "..", quotes, \\, : or %';

/**
 * Matches udev's device links, which may contain colons. Their folders hold only links, so a sandbox can expose the
 * whole folder.
 */
const UDEV_LINK = /^\/dev\/(?:disk|dri|input|serial|snd|v4l)\/by-(?:id|path)\/\w[\w#+.:=@-]*$/;

const anyPath = z
  .string()
  .max(200)
  .overwrite((text) => text.replace(/\/+/g, '/').replace(/(?<=.)\/$/, ''));
const path = anyPath.regex(PLAIN_PATH, { error: PATH_ERROR });
const device = anyPath
  .refine((text) => PLAIN_PATH.test(text) || UDEV_LINK.test(text), { error: PATH_ERROR })
  .regex(/^\/dev\/\S+$/, { error: 'expected a path under /dev, such as /dev/video0' });

export const grantSchema = z.strictObject({
  user: z
    .string()
    .regex(/^[A-Za-z_][\w.-]{0,31}$/, { error: 'expected the name of an account, such as pi or root' })
    .optional(),
  devices: z.array(device).max(LIMITS.grantedPathsMax).readonly().optional(),
  write: z.array(path).max(LIMITS.grantedPathsMax).readonly().optional(),
  workdir: path.optional(),
});

export type Grant = Readonly<z.infer<typeof grantSchema>>;

/** Describes a grant for the user, such as "user pi, device /dev/video0". */
export function describeGrant(
  { user, devices = [], write = [], workdir }: Grant = {},
  secrets: Readonly<Record<string, string>> = {},
): string {
  return [
    ...(user === undefined ? [] : [`user ${user}`]),
    ...devices.map((device) => `device ${device}`),
    ...write.map((folder) => `write access to ${folder}`),
    ...(workdir === undefined ? [] : [`working directory ${workdir}`]),
    ...Object.values(secrets).map((name) => `secret ${name}`),
  ].join(', ');
}
