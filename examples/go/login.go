// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"os"
	"strings"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials"
)

// A bearer is a token that goes with every call.
type bearer string

func (b bearer) GetRequestMetadata(context.Context, ...string) (map[string]string, error) {
	return map[string]string{"authorization": "Bearer " + string(b)}, nil
}

func (bearer) RequireTransportSecurity() bool { return true }

// security reads two variables. Either switches TLS on, so a token never travels in plain text.
func security() (options []grpc.DialOption, err error) {
	caFile, token := os.Getenv("QUORATE_CA_FILE"), os.Getenv("QUORATE_TOKEN")
	if caFile == "" && token == "" {
		return []grpc.DialOption{grpc.WithInsecure()}, nil
	}
	tls := credentials.NewClientTLSFromCert(nil, "")
	if caFile != "" {
		tls, err = credentials.NewClientTLSFromFile(caFile, "")
	}
	if token != "" {
		options = append(options, grpc.WithPerRPCCredentials(bearer(strings.TrimSpace(token))))
	}
	return append(options, grpc.WithTransportCredentials(tls)), err
}
