/** What a translation collects besides the containers, and which keys of the model it has used. */
import { PRIVATE_VALUES } from '#agent/features/deploy/services/public/containers.ts';
import type { ContainerValue } from '#agent/platform/workloads/container-spec.ts';
import {
  child,
  entriesOf,
  type Field,
  type Findings,
  isOmitted,
  itemsOf,
  textOf,
} from '#agent/features/deploy/services/public/compose/parser/field.ts';
import type { Project } from '#agent/features/deploy/services/public/compose/parser/project.ts';
import type { Host } from '#agent/features/deploy/services/public/compose/parser/sources.ts';

export class Draft {
  readonly project: Project;
  readonly host: Host;
  readonly findings: Findings;
  /** Values that only the app's nodes may read. */
  readonly privateValues = new Map<string, string>();
  /** Variable: name of a secret that the mesh must already have. */
  readonly secrets = new Map<string, string>();
  readonly #used = new WeakSet<Field>();

  constructor(project: Project, host: Host, findings: Findings) {
    this.project = project;
    this.host = host;
    this.findings = findings;
  }

  /** Marks a key as honoured or reported, with everything in it. Undefined if the model leaves it out. */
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

  /** `label` names a private value inside the secret. */
  valueOf(field: Field, label: string): ContainerValue {
    return field.isPrivate === true && textOf(field) !== '' ? this.conceal(textOf(field), label) : textOf(field);
  }

  conceal(value: string, label: string): ContainerValue {
    let key = label;
    for (let count = 2; (this.privateValues.get(key) ?? value) !== value; count++) key = `${label}#${String(count)}`;
    this.privateValues.set(key, value);
    return { secret: PRIVATE_VALUES, key };
  }
}
