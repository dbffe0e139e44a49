"""Writes one record with the OIDC settings of librdkafka itself."""
import sys

from confluent_kafka import Producer

bootstrap, cluster_ca, token_url, issuer_ca = sys.argv[1:]
producer = Producer({
    "bootstrap.servers": bootstrap,
    "security.protocol": "SASL_SSL",
    "ssl.ca.location": cluster_ca,
    "sasl.mechanism": "OAUTHBEARER",
    "sasl.oauthbearer.method": "oidc",
    "sasl.oauthbearer.token.endpoint.url": token_url,
    "sasl.oauthbearer.client.id": "billing",
    "sasl.oauthbearer.client.secret": "billing-secret",
    "https.ca.location": issuer_ca,
})
errors = []
producer.produce("shop.orders", b"from librdkafka", on_delivery=lambda error, _: errors.append(error))
producer.flush(60)
sys.exit(0 if errors == [None] else f"not delivered: {errors}")
