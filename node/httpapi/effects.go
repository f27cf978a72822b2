package httpapi

import (
	"context"
	"net/http"
	"slices"
	"strings"

	"hedgehog/node/api"
)

// forecasted is an answer that can have effects.
type forecasted[A any] interface {
	*A
	AddEffects(*api.Effects)
}

// change is sendNamed for a change that can affect positions. Its answer has its effects, and it has a dry run.
func change[B, A any, P forecasted[A]](srv *Server, do func(context.Context, string, B) (A, error)) call {
	return withBody[B, A](func(w http.ResponseWriter, r *http.Request, body B) error {
		return answerChange[A, P](srv, w, r, func(ctx context.Context) (A, error) { return do(ctx, nameIn(r), body) })
	}).forecasting()
}

// postRealMoney is a change that has a query instead of a body.
func (srv *Server) postRealMoney(w http.ResponseWriter, r *http.Request) error {
	var q api.RealMoneyQuery
	if err := api.ReadQuery(r.URL.Query(), &q); err != nil {
		return badRequest("%v", err)
	}
	return answerChange(srv, w, r, func(ctx context.Context) (api.Account, error) { return srv.app.RealMoney.Allow(ctx, q, isDryRun(r)) })
}

// answerChange makes a change, and answers with its result and its effects. For a dry run, it answers only with the effects.
func answerChange[A any, P forecasted[A]](srv *Server, w http.ResponseWriter, r *http.Request, do func(context.Context) (A, error)) error {
	var q api.ChangeQuery
	if err := api.ReadQuery(r.URL.Query(), &q); err != nil {
		return badRequest("%v", err)
	}
	if q.NoEffects && !isDryRun(r) {
		result, err := do(r.Context())
		return answer(w, result, err)
	}
	var result A
	effects, err := srv.app.Effects.Of(r.Context(), isDryRun(r), func(ctx context.Context) (err error) {
		result, err = do(ctx)
		return err
	})
	switch {
	case err != nil:
		return err
	case isDryRun(r):
		return writeJSON(w, dryRunOf(result, effects))
	case !effects.Empty():
		P(&result).AddEffects(effects)
	}
	return writeJSON(w, result)
}

// dryRunOf returns the answer to a dry run, with what its checks have put into the result of the change.
func dryRunOf(result any, effects *api.Effects) api.DryRun {
	dry := api.DryRun{Effects: *effects}
	var symbols []api.Settings
	switch r := result.(type) {
	case api.Settings:
		dry.Warnings, dry.Risks = r.Warnings, r.Risks
		dry.GridRisks = r.GridRisks
	case api.Account:
		dry.Warnings = r.Warnings
	case api.Basket:
		dry.Warnings, dry.Risks = r.Warnings, r.Risks
	case api.ChangedSymbols:
		symbols, dry.Failed = r.Settings, r.Failed
	case api.StartedSymbols:
		symbols, dry.Failed = r.Settings, r.Failed
	}
	for i := range symbols {
		dry.Risks = append(dry.Risks, symbols[i].Risks...)
		dry.GridRisks = append(dry.GridRisks, symbols[i].GridRisks...)
		for _, warning := range symbols[i].Warnings {
			if !slices.Contains(dry.Warnings, warning) {
				dry.Warnings = append(dry.Warnings, warning)
			}
		}
	}
	return dry
}

const dryRunPrefix = "/api/v1" + api.DryRunPath

func isDryRun(r *http.Request) bool { return strings.Contains(r.Pattern, dryRunPrefix+"/") }

// dryRuns returns the section with the dry runs of the changes in other sections.
func dryRuns(sections []section) section {
	dry := section{tag: "dry-runs", summary: "What a change would do to positions and orders. Nothing is changed"}
	for _, s := range sections {
		for _, e := range s.endpoints {
			if e.forecasts {
				e.summary, e.pattern = "Forecast "+strings.Replace(e.pattern, "/api/v1", "", 1), strings.Replace(e.pattern, "/api/v1", dryRunPrefix, 1)
				if e.query == typeOf[api.ChangeQuery]() {
					e.query = nil
				}
				e.call = e.gives(api.DryRun{}).means("The forecast. Where the change would fail, the response is its error.")
				dry.endpoints = append(dry.endpoints, e)
			}
		}
	}
	return dry
}
