<?xml version="1.0"?>
<!DOCTYPE module PUBLIC "-//Checkstyle//DTD Checkstyle Configuration 1.3//EN" "https://checkstyle.org/dtds/configuration_1_3.dtd">
<!--
  Shape, braces, final, imports. What a rule cannot judge (names, order, comments that say why) is left to readers.
  A suppression is written as "CHECKSTYLE.OFF: RuleName because ..." on the line before, and needs its reason.
-->
<module name="Checker">
    <property name="severity" value="error"/>
    <property name="fileExtensions" value="java"/>

    <module name="FileTabCharacter">
        <property name="eachLine" value="true"/>
    </module>
    <module name="NewlineAtEndOfFile"/>
    <module name="LineLength">
        <property name="max" value="150"/>
    </module>
    <module name="RegexpSingleline">
        <property name="format" value="\s+$"/>
        <property name="message" value="white space at the end of a line"/>
    </module>
    <module name="RegexpSingleline">
        <property name="format" value="\b(TODO|FIXME|XXX)\b"/>
        <property name="message" value="unfinished work does not land: finish it, or say in a sentence what is missing and why"/>
    </module>

    <!-- The default locale may have other digits, another decimal mark, or a dotless i. -->
    <module name="RegexpMultiline">
        <property name="id" value="DefaultLocale"/>
        <property name="format" value="(String\.format|\.printf)\(\s*(&quot;[^&quot;\n]*&quot;\s*\+\s*)*&quot;[^&quot;\n]*%[-+ ,.$\d]*[dfeg]|%[-+,.$\d]*[dfeg][^&quot;\n]*&quot;\.formatted\(|(\.|::)to(Lower|Upper)Case(?!\(\w)|new (Decimal|SimpleDate|Message)Format\(&quot;[^&quot;]*&quot;\)"/>
        <property name="message" value="the result depends on the default locale: pass Locale.ROOT"/>
    </module>
    <module name="SuppressionSingleFilter">
        <property name="id" value="DefaultLocale"/>
        <property name="files" value="src[\\/]test[\\/]"/>
    </module>

    <module name="SuppressWithNearbyTextFilter">
        <property name="nearbyTextPattern" value="CHECKSTYLE\.OFF: (\w+) because .+"/>
        <property name="checkPattern" value="$1"/>
        <property name="lineRange" value="1"/>
    </module>

    <module name="TreeWalker">
        <module name="NeedBraces"/>
        <module name="LeftCurly"/>
        <module name="RightCurly"/>
        <module name="MatchXpath">
            <property name="id" value="ConstantLast"/>
            <property name="query" value="//*[(self::EQUAL or self::NOT_EQUAL or self::LT or self::GT or self::LE or self::GE)
                and *[1][self::LITERAL_NULL or self::UNARY_MINUS[NUM_INT or NUM_LONG] or self::NUM_INT or self::NUM_LONG or self::CHAR_LITERAL or self::STRING_LITERAL
                    or self::IDENT[matches(@text, '^[A-Z][A-Z0-9_]*$')] or self::DOT[IDENT[last()][matches(@text, '^[A-Z][A-Z0-9_]*$')]]]
                and not(*[2][self::LITERAL_NULL or self::NUM_INT or self::NUM_LONG or self::CHAR_LITERAL or self::STRING_LITERAL or self::UNARY_MINUS
                    or self::IDENT[matches(@text, '^[A-Z][A-Z0-9_]*$')] or self::DOT[IDENT[last()][matches(@text, '^[A-Z][A-Z0-9_]*$')]]])]"/>
            <message key="matchxpath.match" value="the constant stands on the right of a comparison"/>
        </module>
        <module name="CustomImportOrder">
            <property name="customImportOrderRules" value="THIRD_PARTY_PACKAGE###STANDARD_JAVA_PACKAGE###STATIC"/>
            <property name="sortImportsInGroupAlphabetically" value="true"/>
            <property name="separateLineBetweenGroups" value="true"/>
        </module>
        <module name="EmptyBlock">
            <property name="option" value="text"/>
        </module>
        <module name="EmptyStatement"/>
        <module name="OneStatementPerLine"/>
        <module name="ArrayTypeStyle"/>
        <module name="UpperEll"/>
        <module name="ModifierOrder"/>
        <module name="RedundantModifier">
            <property name="tokens" value="INTERFACE_DEF, ANNOTATION_FIELD_DEF, ENUM_DEF, RECORD_DEF"/>
        </module>

        <module name="AvoidStarImport"/>
        <module name="UnusedImports"/>
        <module name="RedundantImport"/>

        <module name="FinalClass"/>
        <module name="FinalLocalVariable">
            <property name="tokens" value="VARIABLE_DEF, PARAMETER_DEF"/>
            <property name="validateEnhancedForLoopVariable" value="true"/>
        </module>
        <module name="FinalParameters">
            <property name="tokens" value="METHOD_DEF, CTOR_DEF, LITERAL_CATCH, FOR_EACH_CLAUSE"/>
            <property name="ignoreUnnamedParameters" value="true"/>
        </module>
        <module name="HideUtilityClassConstructor"/>
        <module name="EqualsHashCode"/>
        <module name="StringLiteralEquality"/>
        <module name="DefaultComesLast"/>
        <module name="MissingSwitchDefault"/>
        <module name="NoFinalizer"/>

        <module name="MethodLength">
            <property name="max" value="100"/>
        </module>
        <module name="ParameterNumber">
            <!-- Seven things; on the data path a key or a value is three parameters: buffer, offset, length. -->
            <property name="max" value="13"/>
        </module>

        <module name="TypeName"/>
        <module name="MethodName"/>
        <module name="MemberName"/>
        <module name="ParameterName"/>
        <module name="LocalVariableName"/>
        <module name="ConstantName"/>
        <module name="PackageName"/>
        <module name="IllegalType">
            <property name="illegalClassNames" value="java.util.Vector, java.util.Hashtable, java.util.Stack"/>
        </module>
        <module name="RegexpSinglelineJava">
            <property name="format" value="\.printStackTrace\("/>
            <property name="message" value="no stack traces on a person's screen"/>
            <property name="ignoreComments" value="true"/>
        </module>

        <module name="MissingJavadocType">
            <property name="scope" value="public"/>
        </module>
    </module>
</module>
