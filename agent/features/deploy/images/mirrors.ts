/** Reads the setting `images.mirrors`. Pure. */
import { DOCKER_HUB } from './reference.ts';

const HOST = String.raw`(?:[a-z\d][a-z\d.-]*|\[[\da-f:]+\])(?::\d{1,5})?`;
const ENTRY = new RegExp(String.raw`^(?:(${HOST})=)?(?:(https?)://)?(${HOST})((?:/[a-z\d][\w.-]*)*)/?$`);

export interface Mirror {
  /** The registry that it stands in for. */
  readonly upstream: string;
  readonly registry: string;
  /** Goes before each repository, as a Harbor project does. Empty, or ends with a slash. */
  readonly prefix: string;
  readonly isPlain: boolean;
}

/** Undefined if an entry is not `[REGISTRY=][http://]HOST[:PORT][/PREFIX]`. */
export function parseMirrors(text: string): readonly Mirror[] | undefined {
  const mirrors: Mirror[] = [];
  for (const entry of text.toLowerCase().match(/[^\s,]+/g) ?? []) {
    const [, upstream = DOCKER_HUB, scheme, registry, path = ''] = ENTRY.exec(entry) ?? [];
    if (registry === undefined || !URL.canParse(`https://${registry}`)) return undefined;
    mirrors.push({ upstream, registry, prefix: `${path}/`.slice(1).replace(/^v2\//, ''), isPlain: scheme === 'http' });
  }
  return mirrors;
}
