"""Confluent's serializers for Python.

    serializers.py URL DIRECTORY                registers the schemas, and prints "NAME HEX" for each record
    serializers.py URL DIRECTORY NAME=HEX...    fails unless these bytes are the same records

DIRECTORY has the code that protoc has generated.
"""
import sys
from datetime import date, datetime, timezone
from decimal import Decimal
from pathlib import Path

from confluent_kafka.schema_registry import Schema, SchemaReference, SchemaRegistryClient
from confluent_kafka.schema_registry.avro import AvroDeserializer, AvroSerializer
from confluent_kafka.schema_registry.confluent.types import decimal_pb2
from confluent_kafka.schema_registry.json_schema import JSONDeserializer, JSONSerializer
from confluent_kafka.schema_registry.protobuf import ProtobufDeserializer, ProtobufSerializer
from confluent_kafka.serialization import MessageField, SerializationContext

url, generated, *given = sys.argv[1:]
sys.path.insert(0, generated)
# The generated code imports Confluent's decimal by the name of its file.
sys.modules["confluent"] = sys.modules["confluent.types"] = sys.modules[decimal_pb2.__package__]
from shop.order_pb2 import Order

client = SchemaRegistryClient({"url": url})
# Apicurio fails if it is asked for a descriptor that was registered as one. It gives the descriptor without being asked.
get_schema, get_version = client.get_schema, client.get_version
client.get_version = lambda subject, version, deleted=False, fmt=None: get_version(subject, version, deleted)
client.get_schema = lambda schema_id, subject_name=None, fmt=None: get_schema(schema_id, subject_name)
# Apicurio has no route for associations, which the default strategy asks for. It leaves some requests for such routes unanswered.
BY_TOPIC = {"subject.name.strategy.type": "TOPIC"}
AT = datetime(2026, 3, 1, 12, 0, 0, 500_000, timezone.utc)


def schema(file, kind, reference=None):
    """reference: the name by which the schema knows it, and its file."""
    references = []
    if reference:
        client.register_schema(reference[1], schema(reference[1], kind))
        references = [SchemaReference(reference[0], reference[1], 1)]
    return Schema((Path(__file__).parent / "schemas" / file).read_text(), kind, references)


def avro(file, record):
    serializer = AvroSerializer(client, schema(file, "AVRO", ("shop.Money", "money.avsc")), conf=BY_TOPIC)
    return serializer, AvroDeserializer(client, conf=BY_TOPIC), record


def protobuf(message):
    return ProtobufSerializer(type(message), client, BY_TOPIC), ProtobufDeserializer(type(message), BY_TOPIC, client), message


first = {"id": 2**53 - 2, "total": {"amount": Decimal("-123456789012345678.90")}}
second = {**first, "at": AT, "day": date(2026, 3, 1), "note": "é", "codes": [7, "7", None], "weight": float("inf")}
line = Order.Line(item="tea", count=0)
order = Order(id=2**64 - 1, total={"amount": {"value": b"\x04\xce", "precision": 4, "scale": 2}}, lines=[line], weights={"a": 0.1}, firm=0)
order.at.FromDatetime(AT)
json_schema = schema("order.json", "JSON", ("address.json", "address.json"))
cases = {
    "avro-1": avro("order-1.avsc", first),
    "avro-2": avro("order-2.avsc", second),
    "protobuf-order": protobuf(order),
    "protobuf-line": protobuf(line),
    "json-order": (
        JSONSerializer(json_schema, client, conf=BY_TOPIC),
        JSONDeserializer(None, schema_registry_client=client, conf=BY_TOPIC),
        {"id": 7, "to": {"zip": "0123"}},
    ),
}

written = dict(each.split("=") for each in given)
for name, (serializer, deserializer, record) in cases.items():
    context = SerializationContext(name.split("-")[0].replace("protobuf", "python"), MessageField.VALUE)
    if written:
        read = deserializer(bytes.fromhex(written[name]), context)
        assert read == record, (name, read)
    else:
        print(name, serializer(record, context).hex())
