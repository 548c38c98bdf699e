/** What a translation collects besides the containers, and which keys of the model it has used. */
import { PRIVATE_VALUES } from '#agent/features/deploy/services/public/containers.ts';
import type { ContainerValue } from '#agent/platform/workloads/container-spec.ts';
import { child, entriesOf, type Field, type Findings, isOmitted, itemsOf, textOf } from '#agent/lib/compose/field.ts';
import { WHOLE_VALUE_PREFIX } from '#agent/lib/compose/inline-passwords.ts';
import type { Project } from '#agent/lib/compose/project.ts';
import { findPasswords, isPasswordName } from '#agent/lib/secrets/passwords.ts';
import type { Host } from '#agent/lib/compose/sources.ts';

/** Matches a value that may be a password whatever its variable is called. */
const LETTERS_AND_DIGITS = /^(?=.*\d)(?=.*[a-z])\S{8,}$/i;

export class Draft {
  readonly project: Project;
  readonly host: Host;
  readonly findings: Findings;
  /** Values that only the app's nodes may read. */
  readonly privateValues = new Map<string, string>();
  /** The keys of the private values of which the Compose file has a part. */
  readonly partlyPrivate = new Set<string>();
  /** The names of the secrets that the mesh must already have, by the variable that refers to each. */
  readonly secrets = new Map<string, string>();
  readonly #used = new WeakSet<Field>();

  constructor(project: Project, host: Host, findings: Findings) {
    this.project = project;
    this.host = host;
    this.findings = findings;
  }

  /**
   * Returns the field under these keys, and marks it and everything in it as handled. Undefined if the model omits the
   * field.
   */
  take(parent: Field | undefined, ...keys: readonly string[]): Field | undefined {
    const field = child(parent, ...keys);
    if (field === undefined || isOmitted(field)) return undefined;
    this.#used.add(field);
    return field;
  }

  /** The values under `parent` that were not used, with paths such as `deploy.placement.constraints`. */
  unused(parent: Field, path = ''): (readonly [path: string, field: Field])[] {
    if (this.#used.has(parent) || isOmitted(parent) || parent.value === null) return [];
    if (typeof parent.value !== 'object') return [[path, parent]];
    return [
      ...entriesOf(parent).flatMap(([key, entry]) => this.unused(entry, path === '' ? key : `${path}.${key}`)),
      ...itemsOf(parent).flatMap((item) => this.unused(item, path)),
    ];
  }

  /**
   * Returns a field as a container value: its text, or for a private field a reference into the app's secret. `label`
   * names the value inside that secret.
   */
  valueOf(field: Field, label: string): ContainerValue {
    if (field.isPrivate !== true || textOf(field) === '') return textOf(field);
    const reference = this.conceal(textOf(field), label);
    if (field.hasPublicText === true) this.partlyPrivate.add(reference.key);
    return reference;
  }

  /**
   * Adds each password that a variable has put into another private value, such as a command, under the variable's
   * name. Logs then mask the password by itself.
   */
  concealVariables(): void {
    const variables = [...this.project.variables].sort().flatMap((name) => {
      const value = this.project.lookup(name) ?? '';
      if (!name.startsWith(WHOLE_VALUE_PREFIX) || isPasswordName(name)) return { name, password: value };
      return findPasswords(name, value).map((span) => ({ name: `${name}_PASSWORD`, password: value.slice(...span) }));
    });
    for (const { name, password } of variables) {
      const uses = [...this.privateValues]
        .filter(([, value]) => password !== '' && value.includes(password))
        .map(([key, value]) => ({ label: key.replace(/#\d+$/, ''), value }));
      const isInCommand = uses.some(({ label }) => label === 'argument');
      const isPassword = isPasswordName(name) || (isInCommand && LETTERS_AND_DIGITS.test(password));
      // Logs mask the password of a URL anyway.
      const isMasked = uses.some(({ label, value }) =>
        value === password ? isPasswordName(label) : value.includes('://') && value.includes(`:${password}@`),
      );
      if (uses.length > 0 && isPassword && !isMasked) this.conceal(password, name);
    }
  }

  conceal(value: string, label: string): { readonly secret: string; readonly key: string } {
    let key = label;
    for (let count = 2; (this.privateValues.get(key) ?? value) !== value; count++) key = `${label}#${String(count)}`;
    this.privateValues.set(key, value);
    return { secret: PRIVATE_VALUES, key };
  }
}
