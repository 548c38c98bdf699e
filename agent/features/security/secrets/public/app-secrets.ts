/** The name of a secret for a copy of an app. An app deletes its own unused secrets, so a copy cannot share them. */
export function renamedSecret(name: string, copy: { readonly from: string; readonly to: string } | undefined): string {
  const prefix = `app.${copy?.from ?? ''}.`;
  return copy !== undefined && name.startsWith(prefix) ? `app.${copy.to}.${name.slice(prefix.length)}` : name;
}

/** The app whose private values a secret holds. Its name has a digest of them, so only a deployment may replace it. */
export function appOfSecret(name: string): string | undefined {
  return /^app\.([a-z\d-]+)\.[\da-f]{12}$/.exec(name)?.[1];
}

/** The secrets that a command of another feature sets. */
const COMMANDS: readonly (readonly [name: RegExp, advice: string])[] = [
  [/^https\.local$/, 'run `robonet https local --renew`'],
  [/^https\.dns$/, 'run `robonet secret set https.dns` and `robonet https renew`'],
  [/^backup\./, 'schedule that backup again with the new credentials'],
];

/** Completes "then …". */
export function howToReplace(name: string): string {
  const advice = COMMANDS.find(([pattern]) => pattern.test(name))?.[1];
  if (advice !== undefined) return advice;
  const app = appOfSecret(name);
  return app === undefined
    ? `run \`robonet secret set ${name}\``
    : `edit the private values of ${app}, such as its .env file, and run \`robonet app up\``;
}
