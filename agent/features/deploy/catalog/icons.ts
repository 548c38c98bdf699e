/** A node downloads an app's icon when it is first shown, so that no browser contacts the catalogue's servers. */
import { hash } from 'node:crypto';
import { buffer } from 'node:stream/consumers';
import type { Platform } from '#agent/platform/feature.ts';
import { CATALOG_LIMITS as LIMITS } from './limits.ts';
import { download, limitSize } from '#core/node/download.ts';
import { isUrl } from './sources.ts';

/**
 * Returns the icon at `url` as a data URL, and caches it. Returns null if the download fails, is too large or is not an
 * image.
 */
export async function iconAt({ state }: Platform, url = ''): Promise<string | null> {
  if (!isUrl(url)) return null;
  const file = state.file({ name: `icon-${hash('sha256', url).slice(0, 24)}.json`, isCache: true });
  const known = file.readJson(String).value;
  if (known !== undefined) return known;
  try {
    const response = await download(new URL(url), {
      signal: AbortSignal.timeout(LIMITS.iconMsMax),
      idleMs: LIMITS.idleMs,
    });
    const bytes = await buffer(limitSize(response, LIMITS.iconBytesMax));
    const type = /^image\/[\w+.-]+/.exec(response.headers['content-type'] ?? '')?.[0];
    if (type === undefined) return null;
    const icon = `data:${type};base64,${bytes.toString('base64')}`;
    file.writeJson(icon);
    return icon;
  } catch {
    return null;
  }
}
