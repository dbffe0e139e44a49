/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.input;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

@DisplayName("A file that needs an option")
class NamedFormsTest {
    private static final String CSV = "--input=csv";
    private static final String KEY = "--key-field=id";

    private static Reading read(String file, String arguments) {
        return Reading.of(file, List.of(arguments.split(" ", -1)));
    }

    /** @param values with ' for each quote of JSON, and a line for each record */
    private static void assertValues(String values, Reading reading) {
        assertEquals(values.replace('\'', '"'), String.join("\n", reading.values()), reading::toString);
    }

    static Stream<Arguments> files() {
        return Stream.of(
                arguments(
                        "id\tt\n1\t\"cut\n2\tplain\n3\t27\"\n",
                        KEY,
                        "--quote=none",
                        "{'id':'1','t':'\\'cut'}\n{'id':'2','t':'plain'}\n{'id':'3','t':'27\\''}"),
                arguments(
                        "id,t\n1,\"cut\n2,27\"\n",
                        KEY,
                        "--quote=none",
                        "{'id':'1','t':'\\'cut'}\n{'id':'2','t':'27\\''}"),
                arguments("id\tt\n1\t\"a\n2\tb\"\n", KEY, "--quote=\"", "{'id':'1','t':'a\\n2\\tb'}"),
                arguments("id\tt\n1\t\"Al\" Y\n", KEY, "--quote=none", "{'id':'1','t':'\\'Al\\' Y'}"),
                arguments(
                        "id\tt\n1\t\"Hi\"\n2\tb\n",
                        KEY,
                        "--quote=none",
                        "{'id':'1','t':'\\'Hi\\''}\n{'id':'2','t':'b'}"),
                arguments("id,t\n1,\"a \\\"b\\\" c\"\n", KEY, "--escape=backslash", "{'id':'1','t':'a \\'b\\' c'}"),
                arguments("id\tt\tn\n1\ta\\tb\t\\N\n", KEY, "--escape=backslash", "{'id':'1','t':'a\\tb','n':null}"),
                arguments("id\tt\n1\tC:\\temp\n", KEY, "--escape=none", "{'id':'1','t':'C:\\\\temp'}"),
                arguments(
                        "t\nAlien\nHome | Shop\nCart | Shop\n",
                        CSV,
                        "--header-line=1",
                        "{'t':'Alien'}\n{'t':'Home | Shop'}\n{'t':'Cart | Shop'}"),
                arguments("Orders, March\n\nid,t\n1,a\n", CSV, "--header-line=3", "{'id':'1','t':'a'}"),
                arguments("land,2019\nFiji,7\n", CSV, "--header-line=1", "{'land':'Fiji','2019':'7'}"),
                arguments("1,x,y\n", CSV, "--columns A,B,C", "{'A':'1','B':'x','C':'y'}"),
                arguments("1;a\n", KEY, "--columns=id,t", "{'id':'1','t':'a'}"),
                arguments(
                        "ann,Rome\nbob,Rome\n", CSV, "--columns=n,c", "{'n':'ann','c':'Rome'}\n{'n':'bob','c':'Rome'}"),
                arguments("ann,ann@shop.example\n", CSV, "--columns=n,m", "{'n':'ann','m':'ann@shop.example'}"),
                arguments("a,b\n1,x\n", KEY + " --columns=id,t", "--header-line=1", "{'id':'1','t':'x'}"),
                arguments(
                        "id,t,id\n1,a,2\n", KEY, "--columns=id,t,id2 --header-line=1", "{'id':'1','t':'a','id2':'2'}"),
                arguments("id,t\n1\n", KEY, "--allow-ragged-rows", "{'id':'1','t':''}"),
                arguments("id,t\n1,a,\n", KEY, "--allow-ragged-rows", "{'id':'1','t':'a'}"),
                arguments("id,t\n# checked\n1,a\n", KEY, "--comment=#", "{'id':'1','t':'a'}"),
                arguments("id,t\n1,a\n# so far,so good\n", KEY, "--comment=#", "{'id':'1','t':'a'}"),
                arguments("t,id\na, 1\n", KEY, "--spaces=trim", "{'t':'a','id':'1'}"),
                arguments("id,t\n1, a\n2, b\n", KEY, "--spaces=keep", "{'id':'1','t':' a'}\n{'id':'2','t':' b'}"),
                arguments("{\"data\":[{\"id\":1},{\"id\":2}]}", KEY, "--array=data", "{'id':1}\n{'id':2}"),
                arguments(
                        "{\"n\":{\"a\":\"}\"},\"r\":{\"x\":[1],\"a\":[{\"id\":1}],\"y\":2},\"z\":[{}]}\n{\"r.a\":[{\"id\":2}]}",
                        KEY,
                        "--array=r.a",
                        "{'id':1}\n{'id':2}"));
    }

    @ParameterizedTest(name = "{index}: {2}")
    @MethodSource("files")
    @DisplayName("is refused with the name of that option, and is read with it")
    void named(String file, String arguments, String options, String values) {
        Reading guessed = read(file, arguments);
        assertTrue(guessed.refusal().contains(options.substring(0, (options + "=").indexOf('='))), guessed::toString);

        Reading told = read(file, arguments + " " + options);
        assertValues(values, told);
        assertEquals(List.of(), told.warnings());
    }

    static Stream<Arguments> hopeless() {
        return Stream.of(
                arguments("id,t\n1,a,b\n", "--allow-ragged-rows", "line 2 of the file has 3 cells"),
                arguments(
                        "id,t\n1,a\\\nb\n2,C:\\Users\n",
                        "--escape=backslash",
                        "line 4 of the file has the unknown escape \\U"),
                arguments("id,t\n\\N,a\n", "--escape=backslash", "line 2 of the file has no value for the key field"),
                arguments("id,t\n", "--columns=id --header-line=1 --separator=,", "--columns has 1"),
                arguments("#id,t\nid,a\n", "--comment=# --header-line=1", "is empty or a comment"),
                arguments("id,t\n1,a\n", "--header-line=9", "begins no table"),
                arguments("1,x,y\n", "--columns=id,t", "give --columns 3 names"),
                arguments("1,a\n", "--columns=n,t", "has no column \"id\""),
                arguments(
                        "{\"data\":[]}\n{\"error\":1}",
                        "--array=data",
                        "line 2 of the file begins no object with an array"),
                arguments("{\"data\":[{\"id\":1}],\"next\":", "--array=data", "breaks off"));
    }

    @ParameterizedTest(name = "{2}")
    @MethodSource("hopeless")
    @DisplayName("is refused if it does not fit the option")
    void wronglyNamed(String file, String options, String cause) {
        Reading reading = read(file, KEY + " " + options);

        assertTrue(reading.refusal().contains(cause), reading::toString);
    }

    static Stream<Arguments> likely() {
        return Stream.of(
                arguments(
                        "id,t\r\n1,    in\r\n2,out \r\n",
                        KEY,
                        "--spaces",
                        "{'id':'1','t':'    in'}\n{'id':'2','t':'out '}"),
                arguments("id, t\n1,   a\n", KEY, "--spaces", "{'id':'1','t':'a'}"),
                arguments("name,city\nAnn,Rome\n", CSV, "--columns", "{'name':'Ann','city':'Rome'}"),
                arguments("id,t\n#7,a\n", KEY, "--comment", "{'id':'#7','t':'a'}"),
                arguments("id\tt\n1\t\"a, b\"\n", KEY, "--quote", "{'id':'1','t':'a, b'}"),
                arguments("id,t\n1,a\n,\n", KEY, "--keep-empty-rows", "{'id':'1','t':'a'}"),
                arguments("{\"features\":[{}]}", "--input=objects", "--array \"features\"", "{'features':[{}]}"));
    }

    @ParameterizedTest(name = "{index}: {2}")
    @MethodSource("likely")
    @DisplayName("only in a rare reading is read in the usual one, with a warning that names the option")
    void warned(String file, String arguments, String option, String values) {
        Reading reading = read(file, arguments);

        assertValues(values, reading);
        assertTrue(reading.warnings().size() == 1 && reading.warnings().get(0).contains(option), reading::toString);
    }

    @Test
    @DisplayName("is not one with quotes, backslashes and lines that RFC 4180 explains: that gets no warning")
    void ordinary() {
        Reading reading = read("id,t\n1,\"a, \"\"b\"\"\nc\"\n\n2,C:\\Users\\new\n", CSV);

        assertValues("{'id':'1','t':'a, \\'b\\'\\nc'}\n{'id':'2','t':'C:\\\\Users\\\\new'}", reading);
        assertEquals(List.of(), reading.warnings());
    }
}
