/** The names of the volumes that a Compose file implies, and the words for them in messages. */
import { hash } from 'node:crypto';

/** Matches a generated name. Its groups are the prefix, the path with dots for slashes, and the digest. */
const GENERATED = /^(dir\.|file\.|anon\._?)(.+?)(-[\da-f]{8})?$/;
/** The most dots in a name for which the path is searched. Each one doubles the work. */
const DOTS_MAX = 8;

/**
 * Returns a valid volume name for a Compose volume or a path. The name depends only on the arguments, so that no edit
 * of another mount gives a container different data.
 */
export function volumeNameOf(origin: string, prefix: string): string {
  const plain = prefix + origin.replaceAll('/', '.');
  const isFaithful =
    /^[a-z\d][\w.-]{0,62}$/i.test(plain) && (prefix === '' ? !/^(?:dir|anon)\./.test(plain) : !origin.includes('.'));
  const digest = hash('sha256', prefix + origin, 'hex').slice(0, 8);
  return isFaithful ? plain : `${plain.replace(/[^\w.-]|^[_.-]/g, 'x').slice(0, 54)}-${digest}`;
}

/**
 * Returns the path from which a volume's name was generated, such as "./conf.d" or "/var/lib/mysql in db". Returns
 * undefined for a name that is readable as it is, such as `dir.data`, and for one that no longer has the whole path.
 */
export function volumePathOf(name: string): string | undefined {
  const [, prefix, dotted = '', digest] = GENERATED.exec(name) ?? [];
  if (prefix === undefined || (!prefix.startsWith('anon.') && digest === undefined)) return undefined;
  const [first = '', ...parts] = dotted.split('.');
  if (parts.length > DOTS_MAX) return undefined;
  const candidates = parts.reduce(
    (heads, part) => heads.flatMap((head) => [`${head}/${part}`, `${head}.${part}`]),
    [first],
  );
  const origin = candidates.find((each) => volumeNameOf(each, prefix) === name);
  if (origin === undefined) return undefined;
  if (prefix.startsWith('anon.')) return origin.replace(/^([^/]+)(.*)$/, '$2 in $1');
  return /^\.\.?(?:\/|$)/.test(origin) ? origin : `./${origin}`;
}

/** Whether a volume stands in for a folder or a file of its project. */
export const isOfProjectPath = (name: string): boolean => /^(?:dir|file)\./.test(name);

/** Names a volume in a message, such as "volume data" or "volume for ./conf.d". A command needs the name itself. */
export function volumeTitle(name: string): string {
  const path = volumePathOf(name);
  return path === undefined ? `volume ${name}` : `volume for ${path}`;
}
