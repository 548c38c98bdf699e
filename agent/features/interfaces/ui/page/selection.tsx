/** The selection of a table's rows, and the buttons that act on it. */
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import type { Row } from '#agent/platform/contract/panel.ts';
import type { Button } from '../panels/protocol.ts';
import { Buttons } from './buttons.tsx';

interface Selection {
  /** The ids of the rows that match the filters, on all pages. */
  readonly offered: readonly string[];
  /** The selected IDs: always a subset of `offered`, so that no button acts on a row that a filter hides. */
  readonly chosen: readonly string[];
  readonly choose: (ids: readonly string[]) => void;
}

export function useSelection(matching: readonly Row<Button>[]): Selection {
  const [ticked, setTicked] = useState(new Set<string>());
  const offered = matching.flatMap(({ id }) => id ?? []);
  return { offered, chosen: offered.filter((id) => ticked.has(id)), choose: (ids) => setTicked(new Set(ids)) };
}

export function SelectRow({ id, name, chosen, choose }: Selection & { id: string; name: string }): JSX.Element {
  const isChosen = chosen.includes(id);
  const toggle = (): void => choose(isChosen ? chosen.filter((each) => each !== id) : [...chosen, id]);
  return <input type="checkbox" aria-label={`Select ${name}`} checked={isChosen} onChange={toggle} />;
}

export function SelectAll({ offered, chosen, choose }: Selection): JSX.Element {
  const isAll = chosen.length === offered.length;
  return (
    <label class="select-all">
      <input type="checkbox" checked={isAll} onChange={() => choose(isAll ? [] : offered)} />
      Select all {offered.length}
    </label>
  );
}

export function SelectionBar({ buttons, chosen, choose }: Selection & { buttons: readonly Button[] }): JSX.Element {
  return (
    <div class="selection" role="group" aria-label="Selection">
      <strong role="status">{chosen.length} selected</strong>
      <button class="quiet" onClick={() => choose([])}>
        Clear
      </button>
      <Buttons buttons={buttons.map((button) => ({ ...button, selected: chosen.join() }))} />
    </div>
  );
}
