/** The name of a secret for a copy of an app. An app deletes its own unused secrets, so a copy cannot share them. */
export function renamedSecret(name: string, copy: { readonly from: string; readonly to: string } | undefined): string {
  const prefix = `app.${copy?.from ?? ''}.`;
  return copy !== undefined && name.startsWith(prefix) ? `app.${copy.to}.${name.slice(prefix.length)}` : name;
}

/** The app whose private values a secret holds. Its name has a digest of them, so only a deployment may replace it. */
export function appOfSecret(name: string): string | undefined {
  return /^app\.([a-z\d-]+)\.[\da-f]{12}$/.exec(name)?.[1];
}

/** Completes "then …". */
export function howToReplace(name: string): string {
  const app = appOfSecret(name);
  return app === undefined
    ? `run \`robonet secret set ${name}\``
    : `edit the private values of ${app}, such as its .env file, and run \`robonet app up\``;
}
