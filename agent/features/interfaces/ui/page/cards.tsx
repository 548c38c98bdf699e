/** Cards, and the labelled values that they share with a block of details. */
import type { JSX } from 'preact';
import type { Cards, Entries } from '#agent/platform/contract/panel.ts';
import type { Button } from '../panels/protocol.ts';
import { Buttons } from './actions.tsx';
import { CellView, Prose } from './cell.tsx';
import { isEmpty, textOf } from './format.ts';
import { hrefOf } from './route.ts';

export function EntriesView({ entries = [] }: { entries: Entries | undefined }): JSX.Element | null {
  const filled = entries.filter(([, value]) => !isEmpty(value));
  if (filled.length === 0) return null;
  return (
    <dl class="details">
      {filled.map(([label, value], index) => (
        <div key={index} class={Math.max(label.length, textOf(value).length) > 32 ? 'long' : undefined}>
          <dt>{label}</dt>
          <dd>
            <CellView cell={value} />
          </dd>
        </div>
      ))}
    </dl>
  );
}

const hueOf = (name: string): number =>
  Array.from(name).reduce((sum, each) => (sum * 31 + each.charCodeAt(0)) % 360, 0);

export function CardsView({ block: { title, cards, empty } }: { block: Cards<Button> }): JSX.Element {
  if (cards.length === 0)
    return (
      <p class="card empty">
        <Prose text={empty} />
      </p>
    );
  return (
    <ul class="cards" aria-label={title}>
      {cards.map((card) => (
        <li key={hrefOf(card.link)} class="card">
          <header>
            <span class="initial" aria-hidden="true" style={{ '--hue': String(hueOf(card.title)) }}>
              {Array.from(card.title)[0]}
            </span>
            <h2>
              <a href={hrefOf(card.link)}>{card.title}</a>
            </h2>
            {card.state && <CellView cell={card.state} />}
          </header>
          {card.note && (
            <p class="note">
              <Prose text={card.note} />
            </p>
          )}
          <EntriesView entries={card.entries} />
          <Buttons buttons={card.actions} subject={card.title} />
        </li>
      ))}
    </ul>
  );
}
