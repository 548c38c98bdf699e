/** Says what a secret holds, for the secrets whose names roboNet has made up. Pure. */

const APP_SECRET = /^app\.([a-z\d-]+)\.[\da-f]{12}$/;

/** The patterns of the generated names, each with its title. An app's and a backup's name end in a digest. */
const TITLES: readonly (readonly [name: RegExp, title: string])[] = [
  [APP_SECRET, 'the passwords of $1'],
  [/^backup\.[\da-f]{12}$/, "the credentials of a backup's storage"],
  [/^https\.local$/, "the key of the mesh's HTTPS certificate"],
];

/** Returns what a secret holds, or undefined if its owner has chosen its name. */
export function generatedSecretTitle(name: string): string | undefined {
  const found = TITLES.find(([pattern]) => pattern.test(name));
  return found && name.replace(...found);
}

/** Names a secret in a message, such as "the secret db" or "the passwords of notes". */
export const secretTitle = (name: string): string => generatedSecretTitle(name) ?? `the secret ${name}`;

/** Names several secrets in a message. The versions of an app's passwords are named once. */
export const secretTitles = (names: readonly string[]): readonly string[] => [...new Set(names.map(secretTitle))];

/** Returns the words for an item of a backup, whose title is its kind and its name, such as "secret db". */
export function itemWords(title: string): string {
  const [kind, name = ''] = title.split(' ');
  return (kind === 'secret' ? generatedSecretTitle(name) : undefined) ?? title;
}

/** Describes the deletion of a secret. An app has several versions of its passwords, and a request may delete only some. */
export function revocationText(name: string): string {
  const app = APP_SECRET.exec(name)?.[1];
  return `revoke ${app === undefined ? secretTitle(name) : `stored passwords of ${app}`}`;
}
