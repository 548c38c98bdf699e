/** A table that sorts, filters and paginates in the browser. */
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import type { Cell, Table } from '#agent/platform/contract/panel.ts';
import type { Button } from '../panels/protocol.ts';
import { Buttons } from './buttons.tsx';
import { CellView, Prose } from './cell.tsx';
import { capitalized, isEmpty, textOf } from './format.ts';
import { SelectAll, SelectionBar, SelectRow, useSelection } from './selection.tsx';

const PAGE_ROWS = 25;
const FILTER_ROWS_MIN = 8;
const collator = new Intl.Collator(undefined, { numeric: true });

function sortKey(cell: Cell | undefined = null): string | number | null {
  return cell === null || typeof cell !== 'object' ? cell : 'text' in cell ? cell.text : cell.value;
}

/** Compares two cells for sorting. Missing values come last in both directions. */
function compare(a: Cell | undefined, b: Cell | undefined, direction: number): number {
  const left = sortKey(a);
  const right = sortKey(b);
  if (left === null || right === null) return Number(left === null) - Number(right === null);
  return (
    direction *
    (typeof left === 'number' && typeof right === 'number'
      ? left - right
      : collator.compare(String(left), String(right)))
  );
}

export function TableView({
  table: { title, note, columns, rows, empty, actions: bulk = [], pageRows = PAGE_ROWS },
}: {
  table: Table<Button>;
}): JSX.Element {
  const [filter, setFilter] = useState('');
  const [wantedLabel, setLabel] = useState('');
  const [sort, setSort] = useState<{ column: number; direction: number }>();
  const [wantedPage, setPage] = useState(0);
  const needle = filter.trim().toLowerCase();
  const labels = [...new Set(rows.flatMap((row) => row.labels ?? []))].sort(collator.compare);
  const label = labels.includes(wantedLabel) ? wantedLabel : '';
  const matching = rows
    .filter((row) => label === '' || row.labels?.includes(label))
    .filter(({ cells }) => needle === '' || cells.some((cell) => textOf(cell).toLowerCase().includes(needle)));
  if (sort !== undefined) matching.sort((a, b) => compare(a.cells[sort.column], b.cells[sort.column], sort.direction));
  const selection = useSelection(bulk.length === 0 ? [] : matching);
  const canSelect = selection.offered.length > 0;
  const lastPage = Math.max(0, Math.ceil(matching.length / pageRows) - 1);
  const page = Math.min(wantedPage, lastPage);
  const shown = matching.slice(page * pageRows, (page + 1) * pageRows);
  const hasActions = shown.some(({ actions = [] }) => actions.length > 0);
  const filled = [...columns.entries()].filter(([index]) => rows.some(({ cells }) => !isEmpty(cells[index])));
  const seen = new Map<string, number>();
  const keyOf = (name: string): string => `${seen.set(name, (seen.get(name) ?? 0) + 1).get(name)} ${name}`;
  const sortBy = (column: number): void => {
    setSort({ column, direction: sort?.column === column ? -sort.direction : 1 });
    setPage(0);
  };
  return (
    <section class={rows[0]?.id === undefined ? 'card' : 'card list'}>
      <header>
        <h2>
          {title} {rows.length > 0 && <span class="count">{matching.length}</span>}
        </h2>
        {(rows.length >= FILTER_ROWS_MIN || filter !== '') && (
          <input
            type="search"
            placeholder="Filter"
            aria-label={`Filter ${title}`}
            value={filter}
            onInput={(event) => setFilter(event.currentTarget.value)}
          />
        )}
      </header>
      {note !== undefined && <p class="note">{note}</p>}
      <div class="row list-tools">
        {canSelect && <SelectAll {...selection} />}
        {labels.length > 0 && (
          <select aria-label="Filter by label" value={label} onChange={(event) => setLabel(event.currentTarget.value)}>
            <option value="">Any label</option>
            {labels.map((each) => (
              <option key={each}>{each}</option>
            ))}
          </select>
        )}
      </div>
      {shown.length === 0 ? (
        <p class="empty">
          <Prose text={rows.length === 0 ? empty : 'No row matches the filter.'} />
        </p>
      ) : (
        <div class="scroll">
          <table aria-label={title} class={rows.length < FILTER_ROWS_MIN ? 'short' : undefined}>
            <thead>
              <tr>
                {filled.map(([index, column]) => (
                  <th
                    key={column}
                    scope="col"
                    aria-sort={sort?.column !== index ? undefined : sort.direction > 0 ? 'ascending' : 'descending'}
                  >
                    <button onClick={() => sortBy(index)}>{capitalized(column) || 'Details'}</button>
                  </th>
                ))}
                {hasActions && (
                  <th scope="col">
                    <span class="hidden">Actions</span>
                  </th>
                )}
              </tr>
            </thead>
            <tbody>
              {shown.map(({ id, cells, actions }) => (
                <tr key={keyOf(textOf(cells[0]))}>
                  {filled.map(([index, column]) => {
                    const Tag = index === 0 ? 'th' : 'td';
                    const { length } = textOf(cells[index]);
                    return (
                      <Tag
                        key={column}
                        scope={index === 0 ? 'row' : undefined}
                        data-label={capitalized(column)}
                        class={length > 24 ? 'long' : undefined}
                      >
                        {index === 0 && canSelect && id !== undefined && (
                          <SelectRow id={id} name={textOf(cells[0])} {...selection} />
                        )}
                        <CellView cell={cells[index]} />
                      </Tag>
                    );
                  })}
                  {hasActions && (
                    <td class="actions">
                      <Buttons buttons={actions} subject={textOf(cells[0])} />
                    </td>
                  )}
                </tr>
              ))}
            </tbody>
          </table>
        </div>
      )}
      {lastPage > 0 && (
        <footer class="row">
          <span role="status">
            Page {page + 1} of {lastPage + 1}
          </span>
          <button aria-disabled={page === 0} onClick={() => setPage(Math.max(0, page - 1))}>
            Previous
          </button>
          <button aria-disabled={page === lastPage} onClick={() => setPage(Math.min(lastPage, page + 1))}>
            Next
          </button>
        </footer>
      )}
      {selection.chosen.length > 0 && <SelectionBar buttons={bulk} {...selection} />}
    </section>
  );
}
