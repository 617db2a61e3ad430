// FILE: connects the OpenTelemetry Collector's Kafka receiver to its Kafka exporter. The JSON file
// has the configuration of both.
package main

import (
	"context"
	"encoding/json"
	"os"

	"github.com/open-telemetry/opentelemetry-collector-contrib/exporter/kafkaexporter"
	"github.com/open-telemetry/opentelemetry-collector-contrib/receiver/kafkareceiver"
	"go.opentelemetry.io/collector/component"
	"go.opentelemetry.io/collector/component/componenttest"
	"go.opentelemetry.io/collector/confmap"
	"go.opentelemetry.io/collector/exporter"
	"go.opentelemetry.io/collector/receiver"
	"go.uber.org/zap"
)

func must(err error) {
	if err != nil {
		panic(err)
	}
}

func configOf(factory component.Factory, section string) component.Config {
	text, err := os.ReadFile(os.Args[1])
	must(err)
	var sections map[string]map[string]any
	must(json.Unmarshal(text, &sections))
	config := factory.CreateDefaultConfig()
	must(confmap.NewFromStringMap(sections[section]).Unmarshal(config))
	return config
}

func main() {
	ctx, host := context.Background(), componenttest.NewNopHost()
	telemetry := componenttest.NewNopTelemetrySettings()
	telemetry.Logger = zap.Must(zap.NewProduction())
	id := component.MustNewID("kafka")

	exporters := kafkaexporter.NewFactory()
	sink, err := exporters.CreateLogs(ctx, exporter.Settings{ID: id, TelemetrySettings: telemetry},
		configOf(exporters, "exporter"))
	must(err)
	must(sink.Start(ctx, host))

	receivers := kafkareceiver.NewFactory()
	source, err := receivers.CreateLogs(ctx, receiver.Settings{ID: id, TelemetrySettings: telemetry},
		configOf(receivers, "receiver"), sink)
	must(err)
	must(source.Start(ctx, host))
	select {}
}
