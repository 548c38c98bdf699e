/** Reads the setting `images.mirrors`. Pure. */
import { DOCKER_HUB } from './reference.ts';

const HOST = String.raw`(?:[a-z\d][a-z\d.-]*|\[[\da-f:]+\])(?::\d{1,5})?`;
const ENTRY = new RegExp(String.raw`^(?:(${HOST})=)?(?:(https?)://)?(${HOST})((?:/[a-z\d][\w.-]*)*)/?$`);

export interface Mirror {
  /** The registry that this mirror replaces. */
  readonly upstream: string;
  readonly registry: string;
  /** The path to put before each repository name, such as a Harbor project. Empty, or ends with a slash. */
  readonly prefix: string;
  readonly isPlain: boolean;
}

/** Parses a list of mirrors. Returns undefined if an entry is not `[REGISTRY=][http://]HOST[:PORT][/PREFIX]`. */
export function parseMirrors(text: string): readonly Mirror[] | undefined {
  const mirrors: Mirror[] = [];
  for (const entry of text.toLowerCase().match(/[^\s,]+/g) ?? []) {
    const [, upstream = DOCKER_HUB, scheme, registry, path = ''] = ENTRY.exec(entry) ?? [];
    if (registry === undefined || !URL.canParse(`https://${registry}`)) return undefined;
    mirrors.push({ upstream, registry, prefix: `${path}/`.slice(1).replace(/^v2\//, ''), isPlain: scheme === 'http' });
  }
  return mirrors;
}
