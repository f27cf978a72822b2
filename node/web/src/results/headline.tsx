// The one figure that a view leads with.

import { rough } from "../format";
import { Change, Gain, Notes, Nothing } from "../ui";

interface Props {
  name: string;
  profit: string | null;
  asset: string;
  /** The amount that the percentage refers to, and its name. */
  base: string;
  baseName: string;
  notes: string[];
}

export function Headline({ name, profit, asset, base, baseName, notes }: Props) {
  return (
    <div class="headline">
      <div class="row">
        <b>{name}</b>
        {notes.length > 0 && <Notes label="Notes on these figures" notes={notes} />}
      </div>
      <p class="total">{profit === null ? <Nothing /> : <Gain amount={profit} asset={asset} unit />}</p>
      {profit !== null && (
        <small class="dim">
          <Change fraction={Number(profit) / Number(base)} /> of {rough(base, asset)} {baseName}
        </small>
      )}
    </div>
  );
}
