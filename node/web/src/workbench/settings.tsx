// The settings of the strategy on the bench: a slider for each parameter, the budget and the exits.

import { useId } from "preact/hooks";
import type { Param } from "../api.gen";
import { compare } from "../decimal";
import {
  automatic,
  budget,
  exits,
  type Field,
  fieldIn,
  inherited,
  leverage,
  mirror,
  numberOf,
  optionsOf,
  reinvest,
  shown,
  withCommon,
  withParams,
} from "../draft";
import { assetsOf, isPerpetual, rough, sentence } from "../format";
import { describesRSI, isPerpetualGrid, isReplacedByRange, isRequired, labelIn, startsByRSI } from "../ownparams";
import { useOfferedExits } from "../start/exits";
import { FieldInput } from "../start/fields";
import { may } from "../store";
import { Icon, Popover, Section } from "../ui";
import { slippage } from "./saved";
import { canEnd, type Trial } from "./trial";
import { ValueInput } from "./valueinput";
import { settingName } from "./words";

export function Settings({ trial: t, search }: { trial: Trial; search: () => void }) {
  const { common, strategy } = t.draft;
  const params = t.strategy.params
    .filter((p) => !isReplacedByRange(strategy, p.name))
    .filter((p) => !describesRSI(strategy, p.name) || startsByRSI(strategy, t.draft.params));
  const rejectedAt = ({ name }: Field) => (t.rejected?.name === name ? t.rejected.why : undefined);
  const errorOf = (p: Param) => (t.wants.has(p.name) ? `enter ${t.wants.get(p.name)}` : rejectedAt(p));
  const offered = useOfferedExits(t.draft, canEnd(t.market.setup, strategy));
  const active = exits.filter((f) => /[1-9]/.test(common[f.name]!) && f.name !== "pause");
  const declared = t.preview.data ? t.preview.data.result.settings.script_exits : t.check.data?.exits;
  const amount = numberOf(common.budget!);
  const [, quote] = assetsOf(t.market.setup.symbol);
  const perpetual = isPerpetual(t.market.setup.symbol);
  const funds = [budget, ...(isPerpetualGrid(strategy) ? [] : [reinvest]), ...(perpetual ? [leverage] : [])];
  const links = may("trade") && (
    <>
      {Object.keys(t.moved).length > 0 && (
        <button type="button" class="link" onClick={t.resetParams}>
          Use the defaults
        </button>
      )}
      <button type="button" class="link" onClick={search}>
        Find better settings
      </button>
    </>
  );
  return (
    <Section title="Settings" class="fixed links" extra={links}>
      {params.length === 0 ? (
        <p class="hint dim">
          A line such as <code>n = param("n", 20, low = 2, high = 100)</code> gets a slider here.
        </p>
      ) : (
        <div class="sliders">
          {params.map((p) => (
            <Slider
              key={p.name}
              name={settingName(p.name, strategy)}
              param={fieldIn(strategy, p)}
              error={errorOf(p)}
              required={isRequired(strategy, p.name)}
              text={t.draft.params[p.name]!}
              set={(text) => t.set(withParams(t.draft, { [p.name]: text }))}
            />
          ))}
        </div>
      )}
      {t.faults.map((f) => (
        <p class="hint danger" key={f}>
          {sentence(f)}
        </p>
      ))}
      <div class="strip">
        <p class="cut summed">
          <span class="dim">Budget</span> {amount === null ? common.budget : rough(amount, quote)} {quote}
          {common.reinvest === "1" && ", reinvesting"}
          {(perpetual ? [leverage, ...active] : active).map((f) => (
            <span key={f.name}>
              {" "}
              <span class="dim">{settingName(f.name, strategy)}</span> {shown(f, common[f.name]!)}
            </span>
          ))}
          {active.length === 0 && (
            <span>
              {" "}
              <span class="dim">{declared ? "The script's exits" : perpetual ? "Margin stop" : "No stop-loss"}</span>
            </span>
          )}
          {t.request.slippage && (
            <span>
              {" "}
              <span class="dim">Slippage</span> {shown(slippage, t.request.slippage)}
            </span>
          )}
        </p>
        {may("trade") && (
          <Popover label="Change the budget, the exits and the slippage" class="link end fixed" button="Change">
            {() => (
              <div class="form">
                {[...funds, ...offered].map((f) => (
                  <FieldInput
                    key={f.name}
                    field={f}
                    label={labelIn(strategy, f.name)}
                    text={common[f.name]!}
                    unit={f === budget ? quote : ""}
                    rejected={rejectedAt(f)}
                    required={isRequired(strategy, f.name)}
                    script={inherited(f, common, declared)}
                    set={(text) => t.set({ ...t.draft, common: withCommon(common, f.name, text) })}
                  />
                ))}
                <FieldInput
                  field={slippage}
                  small
                  text={t.market.setup.slippage}
                  set={(text) => t.market.set({ slippage: text })}
                />
              </div>
            )}
          </Popover>
        )}
      </div>
    </Section>
  );
}

/** A row of the sliders: the name, the slider if the parameter has a useful range, and the value. Its error is below it. */
function Slider({
  name,
  param: p,
  error,
  required,
  text,
  set,
}: {
  name: string;
  param: Param & Field;
  error: string | undefined;
  required: boolean;
  text: string;
  set: (text: string) => void;
}) {
  const id = useId();
  const label = (
    <label for={id} class="soft cut" title={p.help}>
      {name}
    </label>
  );
  const below = error && (
    <small id={`${id}-error`} class="danger">
      {sentence(error)}
    </small>
  );
  const errorId = error && `${id}-error`;
  const disabled = !may("trade");
  const options = optionsOf(p);
  if (options) {
    return (
      <>
        {label}
        <span class="input small long">
          <select
            id={id}
            aria-invalid={Boolean(error)}
            aria-describedby={errorId}
            value={text}
            disabled={disabled}
            onChange={(e) => set(e.currentTarget.value)}
          >
            {options.map((value) => (
              <option key={value} value={value}>
                {shown(p, value)}
              </option>
            ))}
          </select>
          <Icon name="down" class="dim" />
        </span>
        {below}
      </>
    );
  }
  const value = mirror(p, numberOf(text, p.unit === "fraction") ?? p.default);
  const slides = p.unit !== "price" && compare(p.low, p.high) !== 0;
  const at = (Number(value) - Number(p.low)) / (Number(p.high) - Number(p.low));
  return (
    <>
      {label}
      {slides && (
        <input
          type="range"
          aria-label={`Slider for ${p.name}`}
          aria-valuetext={shown(p, text)}
          title={p.help}
          disabled={disabled}
          min={p.low}
          max={p.high}
          step={stepOf(p)}
          value={value}
          style={{ "--at": `${100 * at}%` }}
          onInput={(e) => set(mirror(p, e.currentTarget.value))}
        />
      )}
      <ValueInput
        id={id}
        field={p}
        text={text}
        set={set}
        disabled={disabled}
        errorId={errorId}
        placeholder={automatic(p) && !required ? "Auto" : ""}
        class={slides ? "" : "long"}
      />
      {below}
    </>
  );
}

/** Returns the step of a slider: 1 for whole numbers, and otherwise a power of ten that gives 100 to 1,000 positions. */
function stepOf(p: Param): string {
  return p.unit === "count" ? "1" : `1e${Math.floor(Math.log10(Number(p.high) - Number(p.low))) - 2}`;
}
