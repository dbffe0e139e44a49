/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.cluster.security;

import static io.quorate.node.cluster.security.AccessChanges.add;
import static io.quorate.node.cluster.security.AccessChanges.administrator;
import static io.quorate.node.cluster.security.AccessChanges.password;
import static io.quorate.node.cluster.security.AccessChanges.quota;
import static io.quorate.node.cluster.security.AccessChanges.remove;
import static io.quorate.node.cluster.security.AccessChanges.token;
import static io.quorate.node.cluster.security.AccessChanges.user;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.UnknownFieldSet;
import io.quorate.internal.v1.AccessCopy;
import io.quorate.node.api.Refusal.Reason;
import io.quorate.node.api.Result;
import io.quorate.node.cluster.security.AccessState.History;
import io.quorate.raft.log.Payload;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

@DisplayName("Between a source and its standby")
class AccessCopyTest {
    private final AccessState state = new AccessState();

    private void given(AccessChange... changes) {
        Stream.of(changes).forEach(change -> assertTrue(state.apply(change) instanceof Result.Ok, change::toString));
    }

    private static AccessChange put(String name) {
        return new AccessChange.PutUser(new User(name, 0, true, false, false, List.of(password("z")), List.of(), true));
    }

    private static AccessChange copied(String id, long revision, AccessChange... steps) {
        return new AccessChange.Copied("old", new History(Payload.utf8(id), revision), List.of(steps));
    }

    @Test
    @DisplayName("a copy travels once for each change, and has neither the cluster's secret nor its requests")
    void once() {
        given(new AccessChange.Once("a request", user("ada")), new AccessChange.SetSecret(Payload.utf8("the secret")));
        Payload first = state.copyUnless(Payload.EMPTY);
        AccessCodec.Copy copy = AccessCodec.decodeCopy(first);

        assertEquals(List.of(password("a")), copy.image().users().get(0).passwords());
        assertFalse(ByteString.copyFrom(first.toByteArray()).toStringUtf8().matches("(?s).*(the secret|a request).*"));
        assertEquals(copy.digest(), state.copyUnless(copy.digest()));
        assertEquals(copy.digest(), new AccessState(state.image()).copyUnless(copy.digest()));

        given(new AccessChange.DeleteUser("ada"));

        assertEquals(
                List.of(),
                AccessCodec.decodeCopy(state.copyUnless(copy.digest())).image().users());
    }

    @Test
    @DisplayName("a copy that is cut or changed at any byte is refused")
    void damaged() {
        given(user("ada"), user("bob"), token("t", "ada", 1, 9), add("deny ada READ TOPIC or*"));
        byte[] whole = state.copyUnless(Payload.EMPTY).toByteArray();

        for (int position = 0; position < whole.length; position++) {
            byte[] cut = Arrays.copyOf(whole, position);
            byte[] changed = whole.clone();
            changed[position] ^= 1;

            assertThrows(IllegalArgumentException.class, () -> AccessCodec.decodeCopy(Payload.wrap(cut)));
            assertThrows(IllegalArgumentException.class, () -> AccessCodec.decodeCopy(Payload.wrap(changed)));
        }
    }

    @Test
    @DisplayName("a rule with a field of a newer release is refused, because that may narrow it")
    void newer() throws InvalidProtocolBufferException {
        given(user("ada"), add("allow ada READ TOPIC or*"));
        AccessCopy.Builder message = AccessCopy.parseFrom(
                ByteString.copyFrom(state.copyUnless(Payload.EMPTY).toByteArray())
                        .substring(AccessCodec.DIGEST_BYTES))
                .toBuilder();
        message.getAccessBuilder()
                .getRulesBuilder()
                .getRulesBuilder(0)
                .setUnknownFields(UnknownFieldSet.newBuilder()
                        .addField(
                                99,
                                UnknownFieldSet.Field.newBuilder().addVarint(1).build())
                        .build());
        ByteString content = message.build().toByteString();
        Payload copy = Payload.wrap(ByteString.copyFrom(Scram.Hash.SHA_256.digest(content.toByteArray()))
                .concat(content)
                .toByteArray());

        assertTrue(assertThrows(IllegalArgumentException.class, () -> AccessCodec.decodeCopy(copy))
                .getMessage()
                .contains("upgrade this cluster"));
    }

    @Test
    @DisplayName("a late copy, or one of a source that was founded anew, changes nothing")
    void late() {
        given(copied("a", 5, put("ada")), copied("a", 6, new AccessChange.DeleteUser("ada")));
        AccessState.Image before = state.image();

        for (AccessChange late :
                List.of(copied("a", 5, put("ada")), copied("b", 9, put("ada")), copied("", 9, put("ada")))) {
            assertTrue(state.apply(late).isRefusedAs(Reason.CHANGE_REFUSED));
            assertEquals(before, state.image());
        }

        state.forgetSource();
        given(copied("b", 1, put("ada")));

        assertTrue(state.user("ada").isPresent());
    }

    @Test
    @DisplayName("no step changes a local administrator, also if the plan has not known it")
    void localAdministrators() {
        given(
                administrator("root"),
                user("ops"),
                add("allow ops ALTER CLUSTER"),
                token("t", "root", 1, 9),
                token("u", "ops", 1, 9));
        AccessState.Image before = state.image();

        for (String name : List.of("root", "ops")) {
            assertEquals(
                    new Result.Ok<>(0),
                    state.apply(copied(
                            "",
                            0,
                            put(name),
                            new AccessChange.DeleteUser(name),
                            token("v", name, 1, 9),
                            new AccessChange.RevokeToken(name.equals("root") ? "t" : "u"),
                            add("deny " + name + " ALL CLUSTER"),
                            add("deny * ALTER CLUSTER"),
                            remove("allow ops ALTER CLUSTER"),
                            quota(name, 1, 1, 1, 1),
                            new AccessChange.SetPassword(name, password("z"), false))));
        }
        assertEquals(before, state.image());
    }

    @Test
    @DisplayName("a copied user stays one after a change here, so a copied administrator can be revoked")
    void copiedAdministrator() {
        given(copied("a", 1, put("ada"), add("allow ada ALTER CLUSTER")));
        long id = state.user("ada").orElseThrow().id();
        given(
                AccessChanges.disable("ada"),
                new AccessChange.SetPassword("ada", password("y"), false),
                copied("a", 2, put("ada")));
        assertEquals(id, state.user("ada").orElseThrow().id());

        given(copied("a", 3, new AccessChange.DeleteUser("ada")));
        assertEquals(Optional.empty(), state.user("ada"));

        given(copied("a", 4, put("ada")));
        assertNotEquals(id, state.user("ada").orElseThrow().id());
    }
}
