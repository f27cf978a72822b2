package alerts

import (
	"net/http"
	"regexp"
	"strings"

	"github.com/nicholas-fedor/shoutrrr/pkg/services/push/gotify"

	"hedgehog/exchange"
)

// gotifyPriority is the priority for a URL without one. Gotify's app shows no notification for shoutrrr's default of 0.
const gotifyPriority = 8

var priorityParameter = regexp.MustCompile(`(?i)[?&]priority=`)

// sendToGotify is the Send of shoutrrr's service for the URL, without its check of the token, which refuses those of Gotify 3.
func sendToGotify(s *gotify.Service, u exchange.Secret, text string) error {
	defer s.GetHTTPClient().CloseIdleConnections()
	config := *s.Config
	config.Path = strings.TrimSuffix(config.Path, "/") // shoutrrr adds another
	if !priorityParameter.MatchString(string(u)) {
		config.Priority = gotifyPriority
	}
	address, err := new(gotify.DefaultURLBuilder).BuildURL(&config)
	if err != nil {
		return err
	}
	header := make(http.Header)
	if config.UseHeader {
		header.Set("X-Gotify-Key", config.Token)
	}
	date, _ := new(gotify.DefaultValidator).ValidateDate(config.Date) // Send also leaves out an invalid one
	message := new(gotify.DefaultPayloadBuilder).PrepareRequest(text, &config, config.Extras, date)
	return new(gotify.DefaultSender).SendRequest(s.GetHTTPClient(), address, message, header)
}
